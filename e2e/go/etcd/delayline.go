package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"
)

// The rule for marked packets must come before the one for local addresses.
const delayRoutes = `
ip link set delay up mtu 65535
cd /proc/sys/net/ipv4/conf
echo 1 | tee delay/route_localnet delay/accept_local
echo 0 | tee delay/rp_filter all/rp_filter
ip route add default dev delay table 1
ip rule add priority 1 fwmark 1 table 1
ip rule add priority 2 table local
ip rule delete priority 0`

// runDelayLine delays the packets of this network namespace that have the firewall mark 1. Not every
// kernel has netem. It prints a line when it works, and ends with its standard input.
func runDelayLine(delay time.Duration) {
	device := must(unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0))
	request := must(unix.NewIfreq("delay"))
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	check(unix.IoctlIfreq(device, unix.TUNSETIFF, request))
	if output, err := exec.Command("sh", "-ec", delayRoutes).CombinedOutput(); err != nil {
		log.Fatalf("cannot route packets to the delay line: %s", output)
	}
	type packet struct {
		due  time.Time
		data string
	}
	tunnel, queue := os.NewFile(uintptr(device), "delay"), make(chan packet, 10_000)
	go func() {
		for buffer := make([]byte, 1<<16); ; {
			length := must(tunnel.Read(buffer))
			queue <- packet{time.Now().Add(delay), string(buffer[:length])}
		}
	}()
	go func() {
		for next := range queue {
			time.Sleep(time.Until(next.due))
			must(tunnel.WriteString(next.data))
		}
	}()
	fmt.Println("ready")
	must(io.Copy(io.Discard, os.Stdin))
}
