package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
)

// runWatches prints what an application sees of its watches and waiting calls, on one Go client.
//
// Its arguments are an endpoint, a user and a password. Each line on standard input starts a call:
// "KIND KEY [OPTION=VALUE ...]". Each line of output begins with the key.
func runWatches(args []string) {
	client, err := clientv3.New(clientv3.Config{
		Endpoints: args[:1], Username: args[1], Password: args[2],
		DialOptions: []grpc.DialOption{grpc.WithChainStreamInterceptor(reportStream)},
	})
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() { fmt.Println(words[1], "ended:", await(client, words[0], words[1], words[2:])) }()
	}
}

func await(client *clientv3.Client, kind, key string, options []string) error {
	if kind == "watch" {
		return watch(client, key, options)
	}
	ctx := context.Background()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(600))
	if err != nil {
		return err
	}
	name, lease := []byte(key), int64(session.Lease())
	elections := v3electionpb.NewElectionClient(client.ActiveConnection())
	switch kind {
	case "recipe":
		err = concurrency.NewElection(session, key).Campaign(ctx, "")
	case "lock":
		_, err = v3lockpb.NewLockClient(client.ActiveConnection()).Lock(ctx, &v3lockpb.LockRequest{Name: name, Lease: lease})
	case "campaign":
		_, err = elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name, Lease: lease})
	case "observe":
		// It ends with the second leader.
		var leaders v3electionpb.Election_ObserveClient
		leaders, err = elections.Observe(ctx, &v3electionpb.LeaderRequest{Name: name})
		for seen := 0; seen < 2 && err == nil; seen++ {
			_, err = leaders.Recv()
		}
	default:
		log.Fatalf("unknown call %s", kind)
	}
	return err
}

func watch(client *clientv3.Client, key string, words []string) (err error) {
	ctx, watched := context.Background(), key
	options := []clientv3.OpOption{clientv3.WithCreatedNotify(), clientv3.WithPrevKV()}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		number, _ := strconv.Atoi(value)
		switch name {
		case "end":
			options = append(options, clientv3.WithRange(value))
		case "from":
			options = append(options, clientv3.WithRev(int64(number)))
		case "fragment":
			options = append(options, clientv3.WithFragment())
		case "padding":
			watched += strings.Repeat(".", number)
		case "leader":
			ctx = clientv3.WithRequireLeader(ctx)
		default:
			log.Fatalf("unknown option %s", word)
		}
	}
	for response := range client.Watch(ctx, watched, options...) {
		if err = response.Err(); err == nil && response.Created {
			fmt.Println(key, "created")
		}
		for _, event := range response.Events {
			fmt.Printf("%s %s %s=%s\n", key, event.Type, event.Kv.Key, event.Kv.Value)
		}
	}
	return err
}

// reportStream prints each watch stream that the client opens, so that a test sees a loop.
func reportStream(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	if err != nil || desc.StreamName != "Watch" {
		return stream, err
	}
	fmt.Println("stream opened")
	return twinIDs{stream}, nil
}

// twinIDs gives all watches of the key "twin" one ID. The client itself never chooses an ID.
type twinIDs struct{ grpc.ClientStream }

func (s twinIDs) SendMsg(message any) error {
	if create := message.(*pb.WatchRequest).GetCreateRequest(); string(create.GetKey()) == "twin" {
		create.WatchId = 1000
	}
	return s.ClientStream.SendMsg(message)
}
