// Command etcd is the reference of Kvorum's tests: etcd's server, tools and client, from etcd's libraries.
//
// The name under which it is called selects the program. One binary is linked once, which saves build time.
package main

import (
	"log"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/etcdctl/v3/ctlv3"
	"go.etcd.io/etcd/etcdutl/v3/etcdutl"
	"go.etcd.io/etcd/server/v3/etcdmain"

	"github.com/spf13/cobra"
)

func main() {
	switch name := filepath.Base(os.Args[0]); name {
	case "etcd":
		etcdmain.Main(os.Args)
	case "etcdctl":
		ctlv3.MustStart()
	case "etcdutl":
		runEtcdutl()
	case "clouddisk":
		runCloudDisk(os.Args[1])
	case "delayline":
		runDelayLine(must(time.ParseDuration(os.Args[1])))
	case "goclient":
		if len(os.Args) > 1 && os.Args[1] == "steady" {
			runSteady(os.Args[2:])
		} else if len(os.Args) > 1 && os.Args[1] == "commands" {
			runCommands()
		} else if len(os.Args) > 1 && os.Args[1] == "leases" {
			runLeases(os.Args[2:])
		} else if len(os.Args) > 1 && os.Args[1] == "sessions" {
			runSessions(os.Args[2:])
		} else if len(os.Args) > 1 && os.Args[1] == "watches" {
			runWatches(os.Args[2:])
		} else if len(os.Args) > 2 && os.Args[1] == "load" {
			runLoad(os.Args[2:])
		} else if len(os.Args) > 1 && os.Args[1] == "faults" {
			runFaults(os.Args[2:])
		} else {
			runClient()
		}
	default:
		log.Fatalf("call this program as etcd, etcdctl, etcdutl, goclient, clouddisk or delayline, not as %s", name)
	}
}

// runEtcdutl offers the commands that the tests use. The library has no root command.
func runEtcdutl() {
	tool := cobra.Command{Use: "etcdutl"}
	tool.PersistentFlags().StringVarP(&etcdutl.OutputFormat, "write-out", "w", "simple", "output format")
	tool.AddCommand(etcdutl.NewSnapshotCommand(), etcdutl.NewHashKVCommand())
	if tool.Execute() != nil {
		os.Exit(1)
	}
}
