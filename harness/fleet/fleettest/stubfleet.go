package fleettest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// stubFleet is a fleet with two stubs. Its checks share it: each uses files of its own, and leaves n1 serving.
type stubFleet struct {
	fleet   node.Fleet
	n1      node.Node
	log     Output
	tap     tapOutput // nil without a tap
	stopTap func()
}

// stubSpeed is the speed of a fleet that supports one.
const stubSpeed = 4

// withStubs launches stubs on a new fleet, and closes it after use.
func (c Config) withStubs(ctx context.Context, use func(*stubFleet) error) (err error) {
	s := &stubFleet{stopTap: func() {}}
	if s.fleet, err = c.NewForStub(); err != nil {
		return err
	}
	defer func() {
		s.stopTap()
		err = errors.Join(err, s.fleet.Close())
	}()
	if a, ok := s.fleet.(node.Accelerator); ok && s.can(capability.NodeClock) {
		a.SetSpeed(stubSpeed, time.Now())
	}
	names := node.Names(2)
	if err := s.fleet.Plan(ctx, names, []string{"peer", "client"}); err != nil {
		return err
	}
	if err := s.startTap(ctx, names); err != nil {
		return err
	}
	for _, name := range slices.Backward(names) { // n1 is the last
		s.n1, err = s.fleet.Launch(ctx, s.spec(name), &s.log)
		if err == nil {
			err = s.serves(ctx)
		}
		if err != nil {
			return err
		}
	}
	return use(s)
}

func (s *stubFleet) can(c capability.Name) bool { return slices.Contains(s.fleet.Can(), c) }

func (s *stubFleet) spec(name string) node.Spec {
	p := s.fleet.Placement(name)
	own := p.Members[slices.IndexFunc(p.Members, func(m node.Member) bool { return m.Name == name })].Addr
	command := []string{cmp.Or(p.Program, os.Args[0]), stubCommand, p.DataDir, own["peer"], own["client"]}
	return node.Spec{Name: name, Command: command, DataDir: p.DataDir}
}

// call calls a method of [stub] at n1.
func (s *stubFleet) call(ctx context.Context, method, argument string) (result string, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.n1.Addr("client"))
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	err = rpc.NewClient(conn).Call("Stub."+method, argument, &result)
	return result, err
}

// do calls several methods with one argument.
func (s *stubFleet) do(ctx context.Context, argument string, methods ...string) error {
	for _, method := range methods {
		if _, err := s.call(ctx, method, argument); err != nil {
			return err
		}
	}
	return nil
}

// expect returns an error unless a call has the wanted result.
func (s *stubFleet) expect(ctx context.Context, method, argument, want string) error {
	got, err := s.call(ctx, method, argument)
	if err == nil && got != want {
		err = fmt.Errorf("the node answers %s(%s) with %q, expected %q", method, argument, got, want)
	}
	return err
}

func (s *stubFleet) serves(ctx context.Context) error {
	err := harnesstest.Eventually(ctx, patience, "the stub serves", func() bool { return s.do(ctx, "", "Program") == nil })
	if err != nil {
		return fmt.Errorf("%w; does TestMain call ServeIfStub? The output was %.1000q", err, s.log.String())
	}
	return nil
}

// whileDown kills n1, calls do, and restarts it.
func (s *stubFleet) whileDown(ctx context.Context, do func() error) error {
	if err := s.n1.Kill(ctx); err != nil {
		return err
	}
	if err := errors.Join(do(), s.n1.Start(ctx)); err != nil {
		return err
	}
	return s.serves(ctx)
}

// restartAs restarts n1 with another specification.
func (s *stubFleet) restartAs(ctx context.Context, n node.Relauncher, spec node.Spec) error {
	return s.whileDown(ctx, func() error {
		n.LaunchAs(spec)
		return nil
	})
}

func (s *stubFleet) startTap(ctx context.Context, names []string) error {
	fleet, ok := s.fleet.(digest.Tapper)
	if !ok || !s.can(capability.LinkTap) {
		return nil
	}
	s.tap = make(tapOutput, 1)
	d := digest.New(names, time.Now(), false, s.tap)
	read, err := fleet.Tap(target.RaftWire{Protocol: target.HashicorpRaft}, names, d)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	reading.Go(func() { read(ctx) })
	s.stopTap = func() {
		cancel()
		reading.Wait()
	}
	return nil
}

// tapOutput is a [digest.Output] that delivers the first message or loss.
type tapOutput chan string

func (o tapOutput) Record(from string, m history.Message) {
	o.offer(fmt.Sprintf("%s>%s %s", from, m.To, m.Type))
}
func (o tapOutput) Lost(why string)   { o.offer(why) }
func (tapOutput) Whole(uint64)        {}
func (tapOutput) Granted(string)      {}
func (tapOutput) Acknowledged(string) {}
func (tapOutput) Committed(string)    {}

func (o tapOutput) offer(event string) {
	select {
	case o <- event:
	default:
	}
}
