package main

import (
	"time"

	"github.com/FZambia/sentinel"
	"github.com/gomodule/redigo/redis"
)

func dial(address string, timeout time.Duration) (redis.Conn, error) {
	return redis.Dial("tcp", address, redis.DialConnectTimeout(timeout), redis.DialReadTimeout(timeout))
}

func main() {
	finder := &sentinel.Sentinel{
		MasterName: "mymaster",
		Addrs:      sentinels(),
		Dial:       func(address string) (redis.Conn, error) { return dial(address, 500*time.Millisecond) },
	}
	pool := &redis.Pool{MaxIdle: 8, Dial: func() (redis.Conn, error) {
		address, err := finder.MasterAddr()
		if err != nil {
			return nil, err
		}
		return dial(address, 2*time.Second)
	}}
	count(func() (int64, error) {
		connection := pool.Get()
		defer connection.Close()
		return redis.Int64(connection.Do("INCR", key))
	})
}
