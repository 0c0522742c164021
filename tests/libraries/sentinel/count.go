package main

import (
	"fmt"
	"os"
	"strings"
	"time"
)

var key = os.Getenv("AKKAKV_KEY")

func sentinels() (addresses []string) {
	for _, port := range strings.Split(os.Getenv("AKKAKV_SENTINELS"), ",") {
		addresses = append(addresses, "127.0.0.1:"+port)
	}
	return addresses
}

func count(increment func() (int64, error)) {
	for {
		if value, err := increment(); err == nil {
			fmt.Println(value)
			time.Sleep(2 * time.Millisecond)
		} else {
			fmt.Println(err)
			time.Sleep(500 * time.Millisecond)
		}
	}
}
