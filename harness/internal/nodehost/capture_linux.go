package nodehost

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/mdlayher/socket"
	"golang.org/x/net/bpf"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sys/unix"
)

// Capture is a packet socket with a ring buffer (Linux's Documentation/networking/packet_mmap.rst). The kernel copies
// packets to the ring and never waits for the reader. A plain socket would need a system call for each packet, and its
// buffer is limited to net.core.rmem_max.
//
// The kernel retires a block after [CaptureConfig].Delay however empty it is, so the ring lasts only about a second. A
// goroutine therefore moves the used part of each block to a buffer, where it waits for [Capture.Read] or
// [Capture.Drain]. If the buffer is full, the ring fills up, and the kernel counts what it drops.
type Capture struct {
	conn *socket.Conn
	ring []byte

	buffer chan []byte         // copies of blocks; closed when pump has returned
	room   *semaphore.Weighted // the free bytes of the buffer
	stop   func()              // ends pump
	err    error               // of pump

	// captured counts the packets that the kernel has put into the ring, and passed those that were read.
	captured, passed uint64
	stepped          func() time.Duration
}

// CaptureConfig selects the TCP packets from or to a port, and sizes the ring.
type CaptureConfig struct {
	Interfaces []int
	Outgoing   bool // packets that leave by the interfaces, instead of those that arrive
	Port       uint16
	Bytes      int
	// Delay is when the kernel hands over a block that is not full. It delays triggers. While the process waits for a
	// CPU, the ring lasts that long for each of its blocks.
	Delay time.Duration
}

const (
	// blockSize fits a segment of 64 KiB that is yet to be split.
	blockSize = 128 << 10
	// bufferBytes and bufferBlocks limit the buffer. Under light traffic, it lasts for over a minute.
	bufferBytes  = 64 << 20
	bufferBlocks = 1 << 15
)

// NewCapture begins to capture.
func NewCapture(config CaptureConfig) (*Capture, error) {
	program, ignoreOutgoing := captureFilter(config.Interfaces, config.Port), 1
	if config.Outgoing {
		program, ignoreOutgoing = append([]bpf.Instruction{
			bpf.LoadExtension{Num: bpf.ExtType}, bpf.JumpIf{Val: unix.PACKET_OUTGOING, SkipTrue: 1}, bpf.RetConstant{},
		}, program...), 0
	}
	filter, err := bpf.Assemble(program)
	if err != nil {
		return nil, err
	}
	conn, err := socket.Socket(unix.AF_PACKET, unix.SOCK_DGRAM, 0, "packet", nil) // it gets nothing until it is bound
	if err != nil {
		return nil, err
	}
	c := &Capture{conn: conn, stepped: clockStep()}
	err = errors.Join(
		conn.SetBPF(filter),
		conn.SetsockoptInt(unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, ignoreOutgoing),
		conn.SetsockoptInt(unix.SOL_PACKET, unix.PACKET_VERSION, unix.TPACKET_V3),
	)
	if err == nil {
		err = c.mapRing(config)
	}
	if err == nil {
		// In network byte order. A socket for IP alone would not see the packets that the bridge forwards.
		all := binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL})
		err = conn.Bind(&unix.SockaddrLinklayer{Protocol: all})
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}

	c.buffer = make(chan []byte, bufferBlocks)
	c.room = semaphore.NewWeighted(bufferBytes)
	ctx, cancel := context.WithCancel(context.Background())
	c.stop = cancel
	go func() {
		defer close(c.buffer)
		c.err = c.pump(ctx)
	}()
	return c, nil
}

func (c *Capture) mapRing(config CaptureConfig) (err error) {
	blocks := uint32(config.Bytes / blockSize)
	raw, err := c.conn.SyscallConn()
	if err != nil {
		return err
	}
	failed := raw.Control(func(fd uintptr) {
		err = os.NewSyscallError("setsockopt", unix.SetsockoptTpacketReq3(int(fd), unix.SOL_PACKET, unix.PACKET_RX_RING,
			&unix.TpacketReq3{
				Block_size: blockSize, Block_nr: blocks, Frame_size: blockSize, Frame_nr: blocks,
				Retire_blk_tov: uint32(config.Delay.Milliseconds()),
			}))
		if err == nil {
			c.ring, err = unix.Mmap(int(fd), 0, config.Bytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		}
	})
	return errors.Join(failed, err)
}

// captureFilter accepts IPv4 packets from the given interfaces with a TCP segment from or to port, unless it is a mere
// acknowledgement. Offsets count from the IP header.
func captureFilter(interfaces []int, port uint16) []bpf.Instruction {
	reject, accept := bpf.RetConstant{}, bpf.RetConstant{Val: math.MaxInt32}
	program := []bpf.Instruction{bpf.LoadExtension{Num: bpf.ExtInterfaceIndex}}
	for i, index := range interfaces { // a subnet has fewer than 256
		program = append(program, bpf.JumpIf{Val: uint32(index), SkipTrue: uint8(len(interfaces) - i)})
	}
	const synFinRst = 0x07
	return append(program, reject,
		bpf.LoadExtension{Num: bpf.ExtProto}, bpf.JumpIf{Val: unix.ETH_P_IP, SkipTrue: 1}, reject,
		bpf.LoadAbsolute{Off: 9, Size: 1}, bpf.JumpIf{Val: unix.IPPROTO_TCP, SkipTrue: 1}, reject,
		bpf.LoadMemShift{Off: 0}, // X is the length of the IP header
		bpf.LoadIndirect{Off: 0, Size: 2}, bpf.JumpIf{Val: uint32(port), SkipTrue: 3},
		bpf.LoadIndirect{Off: 2, Size: 2}, bpf.JumpIf{Val: uint32(port), SkipTrue: 1}, reject,
		bpf.LoadIndirect{Off: 13, Size: 1}, bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: synFinRst, SkipFalse: 1}, accept,
		bpf.LoadIndirect{Off: 12, Size: 1},
		bpf.ALUOpConstant{Op: bpf.ALUOpShiftRight, Val: 4}, bpf.ALUOpConstant{Op: bpf.ALUOpShiftLeft, Val: 2},
		bpf.ALUOpX{Op: bpf.ALUOpAdd}, bpf.TAX{}, // X is the length of both headers
		bpf.LoadExtension{Num: bpf.ExtLen}, bpf.JumpIfX{Cond: bpf.JumpGreaterThan, SkipTrue: 1}, reject, accept,
	)
}

func blockHeader(block []byte) *unix.TpacketHdrV1 {
	return (*unix.TpacketHdrV1)(unsafe.Pointer(&(*unix.TpacketBlockDesc)(unsafe.Pointer(&block[0])).Hdr))
}

// pump moves blocks from the ring to the buffer, until ctx ends or the socket fails.
func (c *Capture) pump(ctx context.Context) error {
	raw, err := c.conn.SyscallConn()
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Now()) })() // fails only if it is closed

	for at := 0; ; at = (at + blockSize) % len(c.ring) {
		block := c.ring[at:][:blockSize]
		header := blockHeader(block)
		retired := func(uintptr) bool { return atomic.LoadUint32(&header.Block_status)&unix.TP_STATUS_USER != 0 }
		if err := raw.Read(retired); err != nil {
			return err
		}
		if err := c.room.Acquire(ctx, int64(header.Blk_len)); err != nil {
			return err
		}
		c.buffer <- bytes.Clone(block[:header.Blk_len])
		atomic.StoreUint32(&header.Block_status, unix.TP_STATUS_KERNEL)
	}
}

// maxClockStep is the largest change of the wall clock that is ignored.
const maxClockStep = 20 * time.Millisecond

// Read passes on packets until ctx ends, and then drains the rest. It calls lost before it passes on any packet that
// follows a lost one, or whose time cannot be compared with earlier times.
func (c *Capture) Read(ctx context.Context, packet func(at time.Time, ip []byte), lost func(why string)) error {
	for ctx.Err() == nil {
		if err := c.readBlock(ctx, packet, lost); err != nil {
			return err
		}
	}
	return c.Drain(packet, lost)
}

// Drain is like Read, but returns as soon as it has passed on every packet that was captured before the call.
func (c *Capture) Drain(packet func(at time.Time, ip []byte), lost func(why string)) error {
	err := c.count(lost)
	for before := c.captured; err == nil && c.passed < before; {
		err = c.readBlock(context.Background(), packet, lost)
	}
	return err
}

// count reads the kernel's counters, which resets them.
func (c *Capture) count(lost func(why string)) error {
	stats, err := c.conn.GetsockoptTpacketStatsV3(unix.SOL_PACKET, unix.PACKET_STATISTICS)
	switch {
	case err != nil:
		return err
	case stats.Drops > 0:
		lost(fmt.Sprintf("it fell behind, and the kernel dropped %d of its packets", stats.Drops))
	case min(c.stepped().Abs(), c.stepped().Abs()) > maxClockStep: // twice, in case of a preemption
		lost("the machine's clock was set")
	}
	c.captured += uint64(stats.Packets - stats.Drops)
	return nil
}

// readBlock passes on the packets of the next block, unless ctx ends before there is one.
func (c *Capture) readBlock(ctx context.Context, packet func(at time.Time, ip []byte), lost func(why string)) error {
	var block []byte
	select {
	case <-ctx.Done():
		return nil
	case block = <-c.buffer:
	}
	if block == nil {
		return c.err
	}
	c.room.Release(int64(len(block)))
	if err := c.count(lost); err != nil {
		return err
	}

	header := blockHeader(block)
	for at, left := header.Offset_to_first_pkt, header.Num_pkts; left > 0; left-- {
		p := (*unix.Tpacket3Hdr)(unsafe.Pointer(&block[at]))
		if p.Snaplen < p.Len {
			lost(fmt.Sprintf("a packet of %d bytes was too large", p.Len))
		}
		packet(time.Unix(int64(p.Sec), int64(p.Nsec)), block[at+uint32(p.Net):][:p.Snaplen])
		at += p.Next_offset
		c.passed++
	}
	return nil
}

// clockStep returns a function that says by how much the wall clock has been set since this call.
func clockStep() func() time.Duration {
	since := time.Now()
	return func() time.Duration {
		now := time.Now()
		return now.Round(0).Sub(since) - now.Sub(since)
	}
}

// Close ends the capture.
func (c *Capture) Close() (err error) {
	if c.stop != nil {
		c.stop()
		for range c.buffer { // pump must have left the ring
		}
	}
	if c.ring != nil {
		err = unix.Munmap(c.ring)
	}
	return errors.Join(err, c.conn.Close())
}
