package described

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// reporting is a target whose members report the leader in their status.
type reporting struct{ *Target }

var _ interface {
	target.StatusReporter
	target.StatusQuoter
} = (*reporting)(nil)

func (d *Description) hasStatus() bool { return d.Status != nil || d.Driver.understands(opStatus) }

// Status implements [target.StatusReporter]. If followers do not name their leader, it fills in the member that last
// claimed to lead.
func (t *reporting) Status(ctx context.Context, n node.Node) (history.Status, error) {
	where, ask := t.description.Status, t.statusByHTTP
	if where == nil {
		ask = t.statusByDriver
	}
	s, err := ask(ctx, n)
	if err == nil && (t.OnlyLeaderServes() || where != nil && where.Leader == "") {
		s.Leader = cmp.Or(s.Leader, t.directory.lastLeader(n.Name(), s.Role == "leader"))
	}
	return s, err
}

// StatusAnswers returns a line for the last status of each of the members, to follow the error of a launch.
func (t *reporting) StatusAnswers(members []string) (lines string) {
	for _, name := range members {
		if answer, ok := t.statuses.LoadAndDelete(name); ok {
			lines += fmt.Sprintf("\nThe last status of %s was %s", name, answer)
		}
	}
	return lines
}

func (t *Target) statusByHTTP(ctx context.Context, n node.Node) (history.Status, error) {
	where := t.description.Status
	c := newClient(t.description, n.Addr(portClient))
	defer c.Close()
	body, err := c.get(ctx, where.Path)
	if err != nil {
		return history.Status{}, err
	}
	t.statuses.Store(n.Name(), shortened(body))
	s := history.Status{Vague: !where.Exact}
	var leader *string
	if where.Leader != "" {
		leader, err = jsonAt(body, where.Leader)
	}
	if err != nil && !errors.Is(err, errAbsent) { // a member that knows no leader may omit the field
		return s, err
	}
	if leader != nil {
		s.Leader, err = t.directory.node(*leader)
		if err != nil && (where.Role == "" || !idForm.MatchString(*leader)) {
			return s, fmt.Errorf("%s: %w; for IDs, give role too, or use a driver", where.Leader, err)
		}
	}
	switch {
	case where.Role != "":
		role, err := valueAt(body, where.Role)
		if err != nil || role == nil {
			return s, cmp.Or(err, fmt.Errorf("%s is null", where.Role))
		}
		if s.Role, err = roleIn(fmt.Sprint(role)); err != nil {
			return s, fmt.Errorf("%s: %w; a driver can translate it", where.Role, err)
		}
		if leader != nil && *leader != "" && s.Leader == "" { // an ID such as 1 may be any node's, so the roles decide
			s.Leader = t.directory.lastLeader(n.Name(), s.Role == "leader")
		}
	case s.Leader == n.Name():
		s.Role = "leader"
	}
	if where.Term != "" {
		term, err := jsonAt(body, where.Term)
		if err != nil || term == nil {
			return s, cmp.Or(err, fmt.Errorf("%s is null", where.Term))
		}
		if s.Term, err = strconv.ParseUint(*term, 10, 64); err != nil {
			return s, fmt.Errorf("%s: %w", where.Term, err)
		}
	}
	return s, nil
}

// A member's status is untrusted text that reaches terminals and web pages, so it must match these patterns.
var (
	nodeForm = regexp.MustCompile(`^n[0-9]{1,5}$`)
	roleForm = regexp.MustCompile(`^[a-z][a-z0-9_ -]{0,39}$`)
	idForm   = regexp.MustCompile(`^[\w-]{1,64}$`)
)

// roleNames translates truth values, and the roles in the status of etcd-io/raft.
var roleNames = map[string]string{
	"true": "leader", "false": "follower", "stateleader": "leader", "statefollower": "follower",
	"statecandidate": "candidate", "stateprecandidate": "pre-candidate",
}

func roleIn(text string) (string, error) {
	role := strings.ToLower(text)
	if !roleForm.MatchString(role) {
		return "", fmt.Errorf("%.40q is not a role", text)
	}
	return cmp.Or(roleNames[role], role), nil
}
