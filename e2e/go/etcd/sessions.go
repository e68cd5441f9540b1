package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// runSessions enables authentication, and starts clients that each have a user, a session and a watch.
//
// It prints "ready" when all have started. One TTL after its input has ended, it prints what they have lost.
func runSessions(arguments []string) {
	flags := flag.NewFlagSet("sessions", flag.ExitOnError)
	endpoints := flags.String("endpoints", "", "separated by commas")
	count := flags.Int("count", 120, "the number of clients")
	ttl := flags.Int("ttl", 10, "the TTL of their sessions in seconds")
	_ = flags.Parse(arguments)
	ctx := context.Background()
	require := func(_ any, err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	connect := func(user string) *clientv3.Client {
		client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ","), Username: user, Password: user})
		require(client, err)
		return client
	}

	admin := connect("")
	users := []string{"root"}
	for i := 1; i < *count; i++ {
		users = append(users, fmt.Sprint("user", i))
	}
	for _, user := range users {
		require(admin.UserAdd(ctx, user, user))
		require(admin.UserGrantRole(ctx, user, "root"))
	}
	require(admin.AuthEnable(ctx))

	var sessions []*concurrency.Session
	var watches []clientv3.WatchChan
	for _, user := range users {
		client := connect(user)
		session, err := concurrency.NewSession(client, concurrency.WithTTL(*ttl))
		require(session, err)
		sessions = append(sessions, session)
		go func() {
			<-session.Done()
			log.Print(user, " has lost its session")
		}()
		watches = append(watches, client.Watch(ctx, "quiet"))
	}
	fmt.Println("ready")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
	}

	time.Sleep(time.Duration(*ttl) * time.Second)
	lost, ended := 0, 0
	for i := range users {
		select {
		case <-sessions[i].Done():
			lost++
		default:
		}
		select {
		case <-watches[i]:
			ended++
		default:
		}
	}
	fmt.Printf("lost sessions: %d, ended watches: %d\n", lost, ended)
}
