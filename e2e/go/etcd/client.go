package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
)

// runClient lets the Java suite call a cluster through etcd's official Go client.
//
// It serves a few of etcd's calls at the address in its first argument, and makes each call once
// on one client with default settings. Whatever is sent twice, that client has repeated.
//
// The second argument holds the endpoints, separated by commas. Each line on standard input
// replaces them. The program ends with its input.
func runClient() {
	if len(os.Args) != 3 {
		log.Fatal("usage: goclient ADDRESS ENDPOINTS")
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[2], ",")})
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	calls := &relay{client: client}
	pb.RegisterKVServer(server, calls)
	pb.RegisterClusterServer(server, calls)
	go func() { log.Fatal(server.Serve(listener)) }()

	fmt.Println("ready")
	lines := bufio.NewScanner(os.Stdin)
	for count := 1; lines.Scan(); count++ {
		client.SetEndpoints(strings.Split(lines.Text(), ",")...)
		fmt.Printf("endpoints %d set\n", count)
	}
}

// relay passes on the fields that the suite sets, and no others.
type relay struct {
	pb.UnimplementedKVServer
	pb.UnimplementedClusterServer
	client *clientv3.Client
}

func (r *relay) Range(ctx context.Context, in *pb.RangeRequest) (*pb.RangeResponse, error) {
	out, err := r.client.Do(ctx, get(in))
	return (*pb.RangeResponse)(out.Get()), asStatus(err)
}

func (r *relay) Put(ctx context.Context, in *pb.PutRequest) (*pb.PutResponse, error) {
	out, err := r.client.Do(ctx, put(in))
	return (*pb.PutResponse)(out.Put()), asStatus(err)
}

func (r *relay) DeleteRange(ctx context.Context, in *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	out, err := r.client.Do(ctx, deleteRange(in))
	return (*pb.DeleteRangeResponse)(out.Del()), asStatus(err)
}

func (r *relay) Txn(ctx context.Context, in *pb.TxnRequest) (*pb.TxnResponse, error) {
	var guards []clientv3.Cmp
	for _, compare := range in.Compare {
		guards = append(guards, clientv3.Cmp(*compare))
	}
	out, err := r.client.Txn(ctx).If(guards...).Then(ops(in.Success)...).Else(ops(in.Failure)...).Commit()
	return (*pb.TxnResponse)(out), asStatus(err)
}

func (r *relay) MemberRemove(ctx context.Context, in *pb.MemberRemoveRequest) (*pb.MemberRemoveResponse, error) {
	out, err := r.client.MemberRemove(ctx, in.ID)
	return (*pb.MemberRemoveResponse)(out), asStatus(err)
}

func ops(requests []*pb.RequestOp) []clientv3.Op {
	var all []clientv3.Op
	for _, request := range requests {
		switch in := request.Request.(type) {
		case *pb.RequestOp_RequestRange:
			all = append(all, get(in.RequestRange))
		case *pb.RequestOp_RequestPut:
			all = append(all, put(in.RequestPut))
		case *pb.RequestOp_RequestDeleteRange:
			all = append(all, deleteRange(in.RequestDeleteRange))
		default:
			log.Fatalf("cannot relay %v", request)
		}
	}
	return all
}

func get(in *pb.RangeRequest) clientv3.Op {
	options := []clientv3.OpOption{
		clientv3.WithRange(string(in.RangeEnd)), clientv3.WithRev(in.Revision), clientv3.WithLimit(in.Limit),
	}
	if in.Serializable {
		options = append(options, clientv3.WithSerializable())
	}
	return clientv3.OpGet(string(in.Key), options...)
}

func put(in *pb.PutRequest) clientv3.Op {
	return clientv3.OpPut(string(in.Key), string(in.Value), clientv3.WithLease(clientv3.LeaseID(in.Lease)))
}

func deleteRange(in *pb.DeleteRangeRequest) clientv3.Op {
	return clientv3.OpDelete(string(in.Key), clientv3.WithRange(string(in.RangeEnd)))
}

// asStatus keeps the code and the text of the error that the client gave its caller.
func asStatus(err error) error {
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return status.Error(known.Code(), known.Error())
	}
	return err
}
