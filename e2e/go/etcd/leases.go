package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// How many leases are granted at a time.
const leaseGranters = 64

// runLeases holds many leases on one client, and so on one stream. Each has a key under /app/.
//
// It prints "granted" when it has all. One and a half TTLs later it prints how many are left.
func runLeases(arguments []string) {
	flags := flag.NewFlagSet("leases", flag.ExitOnError)
	endpoint := flags.String("endpoint", "", "the member or proxy")
	count := flags.Int64("count", 4000, "the number of leases")
	ttl := flags.Int64("ttl", 20, "their TTL in seconds")
	user := flags.String("user", "", "a user whose name is also the password")
	_ = flags.Parse(arguments)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{*endpoint}, Username: *user, Password: *user})
	if err != nil {
		log.Fatal(err)
	}

	var next, givenUp atomic.Int64
	var granters sync.WaitGroup
	for range leaseGranters {
		granters.Go(func() {
			for next.Add(1) <= *count {
				if err := holdLease(client, *ttl, &givenUp); err != nil {
					log.Fatal(err)
				}
			}
		})
	}
	granters.Wait()
	fmt.Println("granted")

	time.Sleep(time.Duration(*ttl) * time.Second * 3 / 2)
	keys, err := client.Get(context.Background(), "/app/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("left: %d, given up: %d\n", keys.Count, givenUp.Load())
}

func holdLease(client *clientv3.Client, ttl int64, givenUp *atomic.Int64) error {
	ctx := context.Background()
	lease, err := client.Grant(ctx, ttl)
	if err != nil {
		return err
	}
	if _, err = client.Put(ctx, fmt.Sprintf("/app/%x", lease.ID), "", clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	renewals, err := client.KeepAlive(ctx, lease.ID)
	go func() {
		for range renewals {
		}
		givenUp.Add(1)
	}()
	return err
}
