package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// The limits are those of a general-purpose SSD volume.
const (
	diskBytes           = 64 << 30
	operationsPerSecond = 3000
	bytesPerSecond      = 125_000_000
	maxOperationBytes   = 256 << 10
	diskLatency         = time.Millisecond
	// An idle disk saves up its budget for this long.
	diskBurst = 10 * time.Millisecond
)

// cloudDisk is an image file whose reads and writes share one budget, in the order of their arrival.
type cloudDisk struct {
	fs.Inode
	image   *os.File
	limited atomic.Bool
	lock    sync.Mutex
	busy    time.Time
}

// runCloudDisk mounts ext4 at DIRECTORY/mount, and prints "ready". The limits apply from the first line of the standard input.
// The input's end removes the disk. It needs root.
//
// The file system is on a loop device over FUSE, so the page cache, read-ahead and the journal are the kernel's own.
func runCloudDisk(directory string) {
	// The caller's members must exit before their disk goes.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM)
	disk := &cloudDisk{image: must(os.Create(filepath.Join(directory, "image")))}
	mount, files := filepath.Join(directory, "mount"), filepath.Join(directory, "fuse")
	defer command("rmdir", mount, files, directory)
	command("mkdir", mount, files)
	command("truncate", "--size", fmt.Sprint(diskBytes), disk.image.Name())
	command("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", disk.image.Name())
	command("rm", disk.image.Name())

	root, forever := &fs.Inode{}, 24*time.Hour
	server := must(fs.Mount(files, root, &fs.Options{
		DirectMountStrict: true, DisableXAttrs: true, MaxWrite: maxOperationBytes,
		MaxBackground: 256, ExtraCapabilities: fuse.CAP_ASYNC_DIO,
		AttrTimeout: &forever,
		OnAdd: func(ctx context.Context) {
			root.AddChild("disk", root.NewPersistentInode(ctx, disk, fs.StableAttr{}), false)
		},
	}))
	defer server.Unmount()
	device := command("losetup", "--find", "--show", "--direct-io=on", filepath.Join(files, "disk"))
	defer command("losetup", "--detach", device)
	command("blockdev", "--setra", "256", device)
	command("mount", device, mount)
	defer command("umount", "--lazy", mount)

	fmt.Println("ready")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		command("sync", "--file-system", mount)
		disk.limited.Store(true)
		fmt.Println("limited")
	}
	disk.limited.Store(false)
}

func command(name string, arguments ...string) string {
	program := exec.Command(name, arguments...)
	program.Stderr = os.Stderr
	output, err := program.Output()
	if err != nil {
		// Unlike an exit, a panic still unmounts.
		log.Panicf("%s: %v", program, err)
	}
	return strings.TrimSpace(string(output))
}

// schedule returns when an operation that begins now is done.
func (d *cloudDisk) schedule(bytes int) time.Time {
	now := time.Now()
	if !d.limited.Load() {
		return now
	}
	d.lock.Lock()
	defer d.lock.Unlock()
	queued := max(d.busy.Sub(now), -diskBurst)
	queued += max(time.Second/operationsPerSecond, time.Duration(bytes)*time.Second/bytesPerSecond)
	d.busy = now.Add(queued)
	return now.Add(max(queued, diskLatency))
}

// sleepUntil is more exact than Go's timers, which round up to a millisecond.
func sleepUntil(end time.Time) {
	for left := time.Until(end); left > 0; left = time.Until(end) {
		pause := syscall.NsecToTimespec(int64(left))
		_ = syscall.Nanosleep(&pause, nil)
	}
}

func (d *cloudDisk) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = 0o600, diskBytes
	return 0
}

func (d *cloudDisk) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO, 0
}

func (d *cloudDisk) Read(_ context.Context, _ fs.FileHandle, buffer []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	defer sleepUntil(d.schedule(len(buffer)))
	count, err := d.image.ReadAt(buffer, offset)
	return fuse.ReadResultData(buffer[:count]), fs.ToErrno(err)
}

func (d *cloudDisk) Write(_ context.Context, _ fs.FileHandle, data []byte, offset int64) (uint32, syscall.Errno) {
	defer sleepUntil(d.schedule(len(data)))
	count, err := d.image.WriteAt(data, offset)
	return uint32(count), fs.ToErrno(err)
}

// Fsync has nothing to do: such a volume has no write cache.
func (d *cloudDisk) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	return 0
}
