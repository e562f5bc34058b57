package cli

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/bully"
	"github.com/sunder-dev/sunder/targets/consul"
	"github.com/sunder-dev/sunder/targets/etcd"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/zookeeper"
)

// Whatever format is detected, a file is read or is refused with a short message that names it.
func FuzzDetect(f *testing.F) {
	for _, seed := range []string{
		`{"at":1,"process":0,"kind":"invoke","f":"read"}`, "\ufeff[{:process 0 :type :invoke :f :read}]", "0 :invoke :read nil\n",
		`[{"process":0,"type":"invoke","f":"read"}]`, "INFO jepsen.util - 0 :invoke :read nil\n", "\x1f\x8b\x08", "\x28\xb5\x2f\xfd",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		h, err := input.Read(bytes.NewReader(file), "file", input.Auto, io.Discard)
		if err == nil {
			require.NotNil(t, h)
			return
		}
		require.Regexp(t, `^file[:,]`, err.Error())
		require.Less(t, len(err.Error()), 1000)
	})
}

// The server log parsers accept any line, leave it unchanged, and report only events that their targets declare.
func FuzzLogLine(f *testing.F) {
	for _, seed := range []string{
		`{"msg":"8e9e became leader at term 12","local-member-id":"8e9e"}`, `{"level":"fatal","caller":"mvcc/kv.go","msg":"crc mismatch"}`,
		`{"msg":"8e [logterm: 1] cast MsgVote for 91 [index: 4] at term 2"}`, `{"msg":"became leader","term":7}`, `{"msg":"voted","term":7}`,
		`{"@message":"election won","@module":"agent.server.raft","term":3}`, `{"@message":"entering follower state","@module":"a.raft"}`,
		"Leader@1 - Have quorum of supporters, sids: [[1, 3]]; starting up and setting last processed zxid: 0x1a00000000",
		"Learner - Getting a snapshot from leader 0x1", "thread 'main' panicked at a.rs", "panic: x",
	} {
		f.Add([]byte(seed))
	}
	election, err := bully.New(bully.RulesInvitation)
	require.NoError(f, err)
	targets := []target.ClaimParser{&etcd.Target{}, &consul.Target{}, &raft.Target{}, election, &zookeeper.Target{}}
	f.Fuzz(func(t *testing.T, text []byte) {
		line := bytes.Clone(text)
		what, ok := target.ParseAlarm(line)
		require.Equal(t, ok, what != "")
		for _, system := range targets {
			_, claims := system.Claim(line)
			if teller, ok := system.(target.StepParser); ok {
				if step, ok := teller.ParseStep(line); ok {
					require.Contains(t, teller.StepKinds(), step.What)
				}
			}
			if alarmer, ok := system.(target.AlarmParser); ok {
				what, ok := alarmer.Alarm(line)
				require.Equal(t, ok, what != "")
			}
			if aliased, ok := system.(target.AliasParser); ok {
				alias, _ := aliased.Alias(line)
				require.Contains(t, string(line), alias)
			}
			require.True(t, !claims || bytes.Contains(line, []byte("eader")) || bytes.Contains(line, []byte("won")))
		}
		require.True(t, bytes.Equal(text, line))
	})
}
