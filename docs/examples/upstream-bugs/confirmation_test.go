package upstreambugs

import (
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// VerifyLeader must fail if another leader had committed a write before the call began. Otherwise, a read that follows
// it returns an overwritten value.
//
// The test runs on a fake clock, which stands still from step 1 to step 4. The old leader's lease thus never runs out.
func TestLateConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n1, n2, n3 := startServer(t, "n1"), startServer(t, "n2"), startServer(t, "n3")
		var members raft.Configuration
		for _, s := range []*server{n1, n2, n3} {
			address := s.network.LocalAddr()
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(address), Address: address})
			for _, from := range []*server{n1, n2, n3} {
				from.network.Connect(address, s.network.InmemTransport)
			}
		}
		must(t, n1.BootstrapCluster(members).Error()) // only n1 knows the members, so it wins the election
		<-n1.LeaderCh()
		must(t, n1.Apply([]byte("old"), 0).Error())
		must(t, n1.VerifyLeader().Error())
		synctest.Wait()

		// 1. The network to n1 becomes slow. A follower acknowledges n1 as its leader, and that answer is on its way.
		n1.network.slow.Store(true)
		n2.network.Disconnect("n1")
		n3.network.Disconnect("n1")
		deliverOldAnswer := <-n1.network.delayed

		// 2. n2 takes over, and commits a write.
		n1.LeadershipTransferToServer("n2", "n2")
		<-n2.LeaderCh()
		must(t, n2.Apply([]byte("new"), 0).Error())

		// 3. Only now does a read begin at n1.
		verification := n1.VerifyLeader()
		synctest.Wait()

		// 4. The old answer arrives.
		deliverOldAnswer()

		var violation error
		if verification.Error() == nil {
			violation = fmt.Errorf("VerifyLeader succeeded at n1, which has %q, after n2 had committed %q",
				n1.state.Logs(), n2.state.Logs())
		}
		conclude(t, violation)
	})
}

type server struct {
	*raft.Raft
	state   *raft.MockFSM
	network *slowTransport
}

// startServer starts a server with the library's default configuration.
func startServer(t *testing.T, name string) *server {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(name)
	config.LogOutput = io.Discard

	_, transport := raft.NewInmemTransport(raft.ServerAddress(name))
	network := &slowTransport{InmemTransport: transport, delayed: make(chan func()), done: t.Context().Done()}
	state := &raft.MockFSM{}
	store := raft.NewInmemStore()
	r, err := raft.NewRaft(config, state, store, store, raft.NewInmemSnapshotStore(), network)
	must(t, err)
	t.Cleanup(func() { must(t, r.Shutdown().Error()) })
	return &server{r, state, network}
}

// A slowTransport delivers requests at once. While it is slow, it holds their answers back.
type slowTransport struct {
	*raft.InmemTransport
	slow    atomic.Bool
	delayed chan func() // for each answer that is held back, a function that delivers it
	done    <-chan struct{}
}

func (s *slowTransport) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse,
) error {
	err := s.InmemTransport.AppendEntries(id, to, request, answer)
	if !s.slow.Load() {
		return err
	}
	delivered := make(chan struct{})
	select {
	case s.delayed <- func() { close(delivered) }:
	case <-s.done:
	}
	select {
	case <-delivered:
	case <-s.done:
	}
	return err
}

// AppendEntriesPipeline refuses, so that all answers pass through AppendEntries. Heartbeats never use a pipeline.
func (*slowTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}
