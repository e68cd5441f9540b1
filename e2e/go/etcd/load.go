package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	loadPassword = "bench"
	failurePause = 10 * time.Millisecond
)

var (
	loadFlags   = flag.NewFlagSet("goclient load CALL[,CALL...]", flag.ExitOnError)
	loadMembers = loadFlags.String("endpoints", "", "the members; each connection uses them in turn")
	loadUsers   = loadFlags.String("users", "", "the users, who share the connections")
	loadClients = loadFlags.Int("clients", 1, "clients, each with one call at a time")
	loadConns   = loadFlags.Int("conns", 1, "connections to each member")
	loadTotal   = loadFlags.Int("total", math.MaxInt, "calls of all clients")
	loadRate    = loadFlags.Int("rate", 0, "calls a second; a late call's latency counts from when it was due")
	loadTimeout = loadFlags.Duration("timeout", patience, "of each call")
	loadRetry   = loadFlags.Bool("retry", false, "repeat a call until it succeeds")
	loadPrefix  = loadFlags.String("prefix", "k", "of all keys")
	loadKeys    = loadFlags.Int("keys", 1, "distinct keys")
	loadFill    = loadFlags.Bool("fill", false, "use each key once, in order; it replaces -total")
	loadValue   = loadFlags.Int("value", 256, "bytes of a value")
	loadScatter = loadFlags.Bool("scatter", false, "hash the keys, and vary the values so that they do not compress")
	loadBatch   = loadFlags.Int("batch", 1, "keys of a batch or of a list's page, or revisions of a resumed watch")
	loadWatches = loadFlags.Int("watchers", 0, "watchers of the prefix; the result is then that of their events")
	loadPrevKV  = loadFlags.Bool("previous", false, "watch with the previous values")
)

// load is the state that all clients and watchers share.
type load struct {
	calls   []string
	conns   []*clientv3.Client
	noise   string
	issued  atomic.Int64
	stopped atomic.Bool

	mutex     sync.Mutex
	latencies []time.Duration
	errors    map[string]int
	succeeded int
}

// runLoad is the load generator of `kvorum bench compare`. Each client makes the named calls in turn.
//
// It prints a line when it is connected, and begins at the first line of its input. Each further line replaces the
// endpoints. After the last call, or the end of the input, it prints the fields of LoadResult.java as JSON.
func runLoad(arguments []string) {
	var secure clientv3.SecureConfig
	loadFlags.StringVar(&secure.Cacert, "cacert", "", "the CA's file")
	loadFlags.StringVar(&secure.Cert, "cert", "", "the client certificate's file")
	loadFlags.StringVar(&secure.Key, "key", "", "its key's file")
	loadFlags.BoolVar(&secure.InsecureSkipVerify, "skip-verify", false, "accept any certificate of a member")
	check(loadFlags.Parse(arguments[1:]))
	secure.InsecureTransport = secure.Cacert == ""
	if *loadFill {
		*loadTotal = (*loadKeys + *loadBatch - 1) / *loadBatch
	}
	// The generator shares the cores with the members.
	debug.SetGCPercent(400)
	noise := make([]byte, 4<<20+*loadValue)
	must(rand.NewChaCha8([32]byte{}).Read(noise))
	l := &load{calls: strings.Split(arguments[0], ","), noise: string(noise), errors: map[string]int{}}
	l.connect(&secure)
	var watchers, clients sync.WaitGroup
	l.startWatchers(&watchers)

	fmt.Println("ready")
	input := bufio.NewScanner(os.Stdin)
	input.Scan()
	go l.follow(input)
	began := time.Now()
	for number := range min(*loadClients, *loadTotal) {
		clients.Go(func() { l.runClient(number, began) })
	}
	clients.Wait()
	if *loadWatches > 0 {
		time.AfterFunc(5*patience, func() { log.Fatal("the watchers lack their last event") })
		must(l.conns[0].Put(context.Background(), *loadPrefix, ""))
		watchers.Wait()
	}
	l.report(time.Since(began))
}

// token lets a user's connections share one login, because each takes a slow hash.
type token string

func (t token) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{rpctypes.TokenFieldNameGRPC: string(t)}, nil
}

func (token) RequireTransportSecurity() bool { return false }

// connect returns when each member has answered on each connection.
func (l *load) connect(secure *clientv3.SecureConfig) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var configs []clientv3.Config
	for user := range strings.SplitSeq(*loadUsers, ",") {
		config := *must(clientv3.NewClientConfig(&clientv3.ConfigSpec{Endpoints: strings.Split(*loadMembers, ","), Secure: secure}, nil))
		config.Logger = zap.NewNop()
		if user != "" {
			login := must(must(clientv3.New(config)).Authenticate(ctx, user, loadPassword))
			config.DialOptions = []grpc.DialOption{grpc.WithPerRPCCredentials(token(login.Token))}
		}
		configs = append(configs, config)
	}
	for number := range min(*loadConns, max(*loadTotal, *loadWatches)) {
		conn := must(clientv3.New(configs[number%len(configs)]))
		for seen := map[uint64]bool{}; len(seen) < len(conn.Endpoints()); {
			seen[must(conn.Get(ctx, *loadPrefix)).Header.MemberId] = true
		}
		l.conns = append(l.conns, conn)
	}
}

func (l *load) startWatchers(watchers *sync.WaitGroup) {
	revision := must(l.conns[0].Get(context.Background(), *loadPrefix)).Header.Revision
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(revision + 1)}
	if *loadPrevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	for number := range *loadWatches {
		watch := l.conns[number%len(l.conns)].Watch(context.Background(), *loadPrefix, options...)
		watchers.Go(func() {
			latencies := receiveEvents(watch)
			l.mutex.Lock()
			defer l.mutex.Unlock()
			if len(latencies) < l.succeeded {
				log.Fatalf("a watcher got %d of %d events", len(latencies), l.succeeded)
			}
			l.latencies = append(l.latencies, latencies...)
		})
	}
}

// receiveEvents returns the latency of each event before the empty value that ends a load.
func receiveEvents(watch clientv3.WatchChan) (latencies []time.Duration) {
	for revision := int64(0); ; {
		response := <-watch
		check(response.Err())
		for _, event := range response.Events {
			if event.Kv.ModRevision <= revision {
				log.Fatalf("a watcher got revision %d after %d", event.Kv.ModRevision, revision)
			} else if len(event.Kv.Value) == 0 {
				return latencies
			}
			revision = event.Kv.ModRevision
			latencies = append(latencies, time.Since(time.Unix(0, int64(binary.BigEndian.Uint64(event.Kv.Value)))))
		}
	}
}

func (l *load) follow(input *bufio.Scanner) {
	for input.Scan() {
		for _, conn := range l.conns {
			conn.SetEndpoints(strings.Split(input.Text(), ",")...)
		}
		fmt.Println("routed")
	}
	l.stopped.Store(true)
}

func (l *load) runClient(number int, began time.Time) {
	client := loadClient{Client: l.conns[number%len(l.conns)], noise: l.noise}
	// Every client makes a call, however soon the input ends.
	for turn := number; turn == number || !l.stopped.Load(); turn++ {
		sequence, start := int(l.issued.Add(1)-1), time.Now()
		if sequence >= *loadTotal {
			return
		}
		if *loadRate > 0 {
			start = began.Add(time.Duration(sequence) * time.Second / time.Duration(*loadRate))
			if wait := time.Until(start); wait > 0 {
				time.Sleep(wait)
				start = time.Now()
			}
		}
		call := l.calls[turn%len(l.calls)]
		err := client.call(call, sequence)
		for ; err != nil; err = client.call(call, sequence) {
			time.Sleep(failurePause)
			if !*loadRetry || time.Since(start) > patience {
				break
			}
		}
		l.note(time.Since(start), err)
	}
}

func (l *load) note(latency time.Duration, err error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if err != nil {
		l.errors[err.Error()]++
	} else if l.succeeded++; *loadWatches == 0 {
		l.latencies = append(l.latencies, latency)
	}
}

func (l *load) report(length time.Duration) {
	result := map[string]any{"seconds": length.Seconds(), "answered": len(l.latencies), "errors": l.errors}
	if count := len(l.latencies); count > 0 {
		slices.Sort(l.latencies)
		result["p50Millis"] = l.latencies[count/2].Seconds() * 1e3
		result["p99Millis"] = l.latencies[count*99/100].Seconds() * 1e3
	}
	check(json.NewEncoder(os.Stdout).Encode(result))
}
