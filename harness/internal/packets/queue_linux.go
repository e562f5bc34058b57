package packets

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/mdlayher/netlink"
	"github.com/mdlayher/socket"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/node"
)

// Numbers of the kernel's nfnetlink_queue (include/uapi/linux/netfilter/nfnetlink_queue.h).
const (
	queueSubsystem = 3

	messagePacket  = 0
	messageVerdict = 1
	messageConfig  = 2

	packetHeader  = 1 // attributes
	verdictHeader = 2
	packetPayload = 10
	packetLength  = 13 // the full length, if only a part is copied
	configCommand = 1
	configParams  = 2
	configMaxLen  = 3
	configMask    = 4
	configFlags   = 5

	commandBind = 1
	copyPacket  = 2
	flagGSO     = 1 << 2 // pass GSO segments whole; splitting them is too slow

	verdictDrop   = 0
	verdictAccept = 1
)

// queue holds the packets that the rules of one link send to it, and releases them when its link says so. Each link has
// its own queue number and socket, because a socket's buffer is limited (to net.core.rmem_max, unless the process is
// root on the host), and packets beyond it are lost.
type queue struct {
	number uint16
	whole  bool // it gets the content of single packets; otherwise only the headers of GSO segments
	conn   *netlink.Conn
	raw    *socket.Conn // sends duplicates; nil unless the link duplicates packets
	wait   sync.WaitGroup

	releasing sync.Mutex // held while packets are released, so that they stay in order

	mu     sync.Mutex
	link   *linkQueue
	wake   chan struct{} // signals that a packet may be due sooner
	closed chan struct{}
}

// newQueue opens a queue in a network namespace, given as a file descriptor or as 0 for that of the calling thread.
func newQueue(namespace int, number uint16, whole, twice bool) (*queue, error) {
	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, &netlink.Config{NetNS: namespace})
	if err != nil {
		return nil, fmt.Errorf("packet queue: %w", err)
	}
	q := &queue{
		number: number, whole: whole, conn: conn, link: newLinkQueue(number),
		wake: make(chan struct{}, 1), closed: make(chan struct{}),
	}
	// Packets that arrive faster than they are read are lost, as on a real link. This is not an error.
	err = errors.Join(q.bind(), conn.SetOption(netlink.NoENOBUFS, true), conn.SetReadBuffer(8<<20))
	if err == nil && twice {
		q.raw, err = newRaw(namespace)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("packet queue: %w", err), conn.Close())
	}
	q.wait.Go(q.read)
	q.wait.Go(q.release)
	return q, nil
}

// duplicateMark marks duplicates, so that the rules let them pass.
const duplicateMark = 0x73756e64

// newRaw opens a raw socket that sends packets, with any source, to the namespace's own addresses.
func newRaw(namespace int) (*socket.Conn, error) {
	raw, err := socket.Socket(unix.AF_INET, unix.SOCK_RAW, unix.IPPROTO_RAW, "again", &socket.Config{NetNS: namespace})
	if err != nil {
		return nil, fmt.Errorf("raw socket: %w", err)
	}
	if err := raw.SetsockoptInt(unix.SOL_SOCKET, unix.SO_MARK, duplicateMark); err != nil {
		return nil, errors.Join(fmt.Errorf("raw socket: mark: %w", err), raw.Close())
	}
	return raw, nil
}

// bind subscribes to the queue's number.
func (q *queue) bind() error {
	copied, flags := uint32(headerBytes), uint32(flagGSO)
	if q.whole {
		copied, flags = 0xffff, 0
	}
	for _, attribute := range []netlink.Attribute{
		{Type: configCommand, Data: []byte{commandBind, 0, 0, unix.AF_INET}},
		{Type: configParams, Data: append(binary.BigEndian.AppendUint32(nil, copied), copyPacket)},
		{Type: configMaxLen, Data: binary.BigEndian.AppendUint32(nil, maxHeld)},
	} {
		if err := q.configure(attribute); err != nil {
			return err
		}
	}
	return q.configure(
		netlink.Attribute{Type: configFlags, Data: binary.BigEndian.AppendUint32(nil, flags)},
		netlink.Attribute{Type: configMask, Data: binary.BigEndian.AppendUint32(nil, flagGSO)},
	)
}

func (q *queue) configure(attributes ...netlink.Attribute) error {
	m, err := message(messageConfig, q.number, netlink.Request|netlink.Acknowledge, attributes...)
	if err != nil {
		return err
	}
	_, err = q.conn.Execute(m)
	return err
}

// message builds a netlink message about a queue.
func message(
	kind, number uint16, flags netlink.HeaderFlags, attributes ...netlink.Attribute,
) (m netlink.Message, err error) {
	body, err := netlink.MarshalAttributes(attributes)
	if err != nil {
		return m, err
	}
	general := binary.BigEndian.AppendUint16([]byte{unix.AF_UNSPEC, 0}, number) // struct nfgenmsg
	return netlink.Message{
		Header: netlink.Header{Type: netlink.HeaderType(queueSubsystem<<8 | kind), Flags: flags},
		Data:   append(general, body...),
	}, nil
}

// become changes the link's impairment. It returns after releasing the packets that are now due, so that they are not
// overtaken once the rules bypass the queue.
func (q *queue) become(i node.Impairment) {
	q.mu.Lock()
	q.link.become(i, time.Now())
	q.mu.Unlock()
	if !i.Drop {
		q.releaseDue()
	}
	q.awake()
}

// lose drops the held packets, because a cut also stops those in flight.
func (q *queue) lose() {
	q.mu.Lock()
	lost := q.link.lose()
	q.mu.Unlock()
	for _, id := range lost {
		q.judge(id, verdictDrop, nil)
	}
}

// did returns the queue's counters.
func (q *queue) did() node.Traffic {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.link.did
}

func (q *queue) awake() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// read receives packets until the queue is closed.
func (q *queue) read() {
	for {
		messages, err := q.conn.Receive()
		if err != nil {
			select {
			case <-q.closed:
				return
			default:
			}
			if errors.Is(err, os.ErrClosed) || errors.Is(err, unix.EBADF) {
				return
			}
			continue // the kernel's error for a verdict on a packet that is gone
		}
		now := time.Now()
		var lost []uint32
		q.mu.Lock()
		for _, m := range messages {
			id, size, payload, ok := parsePacket(m)
			if ok && !q.link.arrive(now, id, size, payload) {
				lost = append(lost, id)
			}
		}
		q.mu.Unlock()
		for _, id := range lost {
			q.judge(id, verdictDrop, nil)
		}
		q.awake()
	}
}

// parsePacket returns the ID, the size and the copied bytes of the packet in a message of the kernel.
func parsePacket(m netlink.Message) (id uint32, size int, payload []byte, ok bool) {
	if m.Header.Type != queueSubsystem<<8|messagePacket || len(m.Data) < 4 {
		return 0, 0, nil, false
	}
	attributes, err := netlink.UnmarshalAttributes(m.Data[4:])
	if err != nil {
		return 0, 0, nil, false
	}
	for _, a := range attributes {
		switch {
		case a.Type == packetHeader && len(a.Data) >= 4:
			id, ok = binary.BigEndian.Uint32(a.Data), true
		case a.Type == packetPayload:
			payload = a.Data
			size = max(size, len(a.Data))
		case a.Type == packetLength && len(a.Data) >= 4:
			size = int(binary.BigEndian.Uint32(a.Data))
		}
	}
	return id, size, payload, ok
}

// release releases packets when they are due.
func (q *queue) release() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		timer.Reset(q.releaseDue())
		select {
		case <-q.closed:
			return
		case <-q.wake:
		case <-timer.C:
		}
	}
}

// releaseDue releases the packets that are due now, and returns the time until the next one is.
func (q *queue) releaseDue() time.Duration {
	q.releasing.Lock()
	defer q.releasing.Unlock()
	q.mu.Lock()
	due, next := q.link.due(time.Now())
	q.mu.Unlock()
	for _, p := range due {
		q.accept(p)
	}
	return next
}

// accept releases a packet, and changes or duplicates it if that was chosen.
func (q *queue) accept(p packet) {
	var changed []byte
	if p.reset {
		turnIntoReset(p.whole)
		changed = p.whole
	}
	q.mu.Lock()
	if p.corrupt && q.link.flip(p.whole) {
		changed = p.whole
		q.link.did.Corrupted++
	}
	q.mu.Unlock()
	q.judge(p.id, verdictAccept, changed)
	if p.twice && q.raw != nil && len(p.whole) >= 20 {
		to := unix.SockaddrInet4{Addr: [4]byte(p.whole[16:20])}
		if err := q.raw.Sendto(context.Background(), p.whole, 0, &to); err == nil {
			q.mu.Lock()
			q.link.did.Duplicated++
			q.mu.Unlock()
		}
	}
}

// judge sends the verdict on a packet, with a new payload if that is not nil. It ignores errors, because the packet or
// its namespace may be gone.
func (q *queue) judge(id, verdict uint32, payload []byte) {
	head := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, verdict), id)
	attributes := []netlink.Attribute{{Type: verdictHeader, Data: head}}
	if payload != nil {
		attributes = append(attributes, netlink.Attribute{Type: packetPayload, Data: payload})
	}
	if m, err := message(messageVerdict, q.number, netlink.Request, attributes...); err == nil {
		_, _ = q.conn.Send(m)
	}
}

// close closes the queue, and drops the held packets.
func (q *queue) close() error {
	close(q.closed)
	err := q.conn.Close()
	if q.raw != nil {
		err = errors.Join(err, q.raw.Close())
	}
	q.wait.Wait()
	return err
}
