package main

import (
	"time"

	"gopkg.in/redis.v5"
)

func main() {
	client := redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: "mymaster", SentinelAddrs: sentinels(), DialTimeout: time.Second, ReadTimeout: 2 * time.Second,
	})
	count(func() (int64, error) { return client.Incr(key).Result() })
}
