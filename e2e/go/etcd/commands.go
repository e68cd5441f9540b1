package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// commandedClient is the client of one of the suite's applications.
type commandedClient struct {
	id      string
	etcd    *clientv3.Client
	timeout time.Duration
}

// runCommands runs the commands on its standard input. ClientLibrary.java and LibraryProcess.java define the protocol.
func runCommands() {
	clients := map[string]*commandedClient{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Split(lines.Text(), "\t")
		id, command := words[0], words[1]
		if command == "connect" {
			clients[id] = &commandedClient{id: id}
		}
		client := clients[id]
		if command == "close" {
			delete(clients, id)
		}
		go func() {
			if result, err := client.run(command, words[2:]); err != nil {
				client.say("error", err)
			} else {
				client.say("ok", result)
			}
		}()
	}
}

func (c *commandedClient) say(kind string, text any) {
	fmt.Printf("%s\t%s\t%s\n", c.id, kind, strings.Join(strings.Fields(fmt.Sprint(text)), " "))
}

func (c *commandedClient) run(command string, words []string) (int64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
	defer cancel()
	switch command {
	case "connect":
		return 0, c.connect(words)
	case "put":
		response, err := c.etcd.Put(ctx, words[0], words[1])
		if err != nil {
			return 0, err
		}
		return response.Header.Revision, nil
	case "list":
		response, err := c.etcd.Get(ctx, words[0], clientv3.WithPrefix())
		if err != nil {
			return 0, err
		}
		return int64(len(response.Kvs)), nil
	case "lock":
		return 0, c.lock(ctx, words[0], must(strconv.Atoi(words[1])))
	case "renew":
		// The library renews by itself.
	case "watch":
		go c.watch(words[0], must(strconv.ParseInt(words[1], 10, 64)))
	case "close":
		if c.etcd != nil {
			return 0, c.etcd.Close()
		}
	default:
		return 0, fmt.Errorf("unknown command %s", command)
	}
	return 0, nil
}

func (c *commandedClient) connect(words []string) (err error) {
	c.timeout = must(time.ParseDuration(words[6] + "s"))
	c.etcd, err = clientv3.New(*must(clientv3.NewClientConfig(&clientv3.ConfigSpec{
		Endpoints:   strings.Split(words[0], ","),
		Secure:      &clientv3.SecureConfig{Cacert: words[1], Cert: words[2], Key: words[3]},
		Auth:        &clientv3.AuthConfig{Username: words[4], Password: words[5]},
		DialTimeout: c.timeout,
	}, nil)))
	return err
}

func (c *commandedClient) lock(ctx context.Context, name string, ttlSeconds int) error {
	session, err := concurrency.NewSession(c.etcd, concurrency.WithTTL(ttlSeconds))
	if err != nil {
		return err
	}
	go func() {
		<-session.Done()
		c.say("lost", "the session is done")
	}()
	return concurrency.NewMutex(session, name).Lock(ctx)
}

func (c *commandedClient) watch(key string, revision int64) {
	var err error
	for response := range c.etcd.Watch(c.etcd.Ctx(), key, clientv3.WithRev(revision)) {
		err = response.Err()
		for _, event := range response.Events {
			c.say("event", event.Kv.ModRevision)
		}
	}
	c.say("ended", err)
}
