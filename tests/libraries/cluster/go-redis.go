package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

var ctx = context.Background()

func repeat(step func(round int) error) {
	for round := 0; ; round++ {
		if err := step(round); err != nil {
			fmt.Println(err)
			time.Sleep(500 * time.Millisecond)
		}
	}
}

func consume(client *redis.ClusterClient, name string) error {
	popped, err := client.BLPop(ctx, time.Second, name+":list").Result()
	if err == nil {
		fmt.Println("popped", name, popped[1])
	} else if err != redis.Nil {
		return err
	}
	return nil
}

// subscribe returns when the server fails or ends the subscription. The library does not follow a slot that has moved.
func subscribe(client *redis.ClusterClient, name string) error {
	subscriber := client.SSubscribe(ctx, name)
	defer subscriber.Close()
	for {
		event, err := subscriber.ReceiveTimeout(ctx, 2*time.Second)
		if err != nil {
			return err
		}
		if message, ok := event.(*redis.Message); ok {
			fmt.Println("received", name, message.Payload)
		} else if change, ok := event.(*redis.Subscription); ok && change.Count == 0 {
			return nil
		}
	}
}

func batch(pipeline redis.Pipeliner, key string) (int64, error) {
	pipeline.Exists(ctx, key)
	value := pipeline.Incr(ctx, key)
	_, err := pipeline.Exec(ctx)
	return value.Val(), err
}

func main() {
	addresses := strings.Split("127.0.0.1:"+strings.ReplaceAll(os.Getenv("AKKAKV_NODES"), ",", ",127.0.0.1:"), ",")
	names := strings.Split(os.Getenv("AKKAKV_NAMES"), ",")
	client := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addresses, DialTimeout: time.Second, ReadTimeout: 2 * time.Second, ClusterStateReloadInterval: 2 * time.Second,
	})
	for _, name := range names {
		go repeat(func(int) error { return consume(client, name) })
		go repeat(func(int) error { return subscribe(client, name) })
	}

	script := redis.NewScript("return redis.call('INCR', KEYS[1])")
	increments := []func(key string) (int64, error){
		func(key string) (int64, error) { return client.Incr(ctx, key).Result() },
		func(key string) (int64, error) { return batch(client.Pipeline(), key) },
		func(key string) (int64, error) { return batch(client.TxPipeline(), key) },
		func(key string) (int64, error) { return script.Run(ctx, client, []string{key}).Int64() },
	}
	repeat(func(round int) error {
		time.Sleep(5 * time.Millisecond)
		for _, name := range names {
			value, err := increments[round%len(increments)](name)
			if err != nil {
				return err
			}
			fmt.Println("counted", name, value)
			if err := client.RPush(ctx, name+":list", value).Err(); err != nil {
				return err
			}
			if err := client.SPublish(ctx, name, value).Err(); err != nil {
				return err
			}
		}
		return nil
	})
}
