package described

import (
	"fmt"
	"net/url"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// A directory has what a target learns about its members during a run.
type directory struct {
	mu     sync.Mutex
	places map[string]node.Placement
	owners map[string][]string // the members at each address, and at each host
	leader string
	// incarnations has those of the members that have been replaced.
	incarnations map[string]int
}

// Placed implements [target.PlacementReceiver].
func (t *Target) Placed(members []node.Placement) {
	d := &t.directory
	d.mu.Lock()
	defer d.mu.Unlock()
	d.places, d.owners, d.leader = map[string]node.Placement{}, map[string][]string{}, ""
	d.incarnations = map[string]int{}
	for _, place := range members {
		d.places[place.Node] = place
		for _, m := range place.Members {
			for _, addr := range m.Addr {
				for _, key := range []string{addr, hostOf(addr)} {
					if !slices.Contains(d.owners[key], m.Name) {
						d.owners[key] = append(d.owners[key], m.Name)
					}
				}
			}
		}
	}
}

func (d *directory) placement(node string) node.Placement {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.places[node]
}

func (d *directory) noteIncarnation(m node.Member) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.incarnations[m.Name] = m.Incarnation
}

func (d *directory) incarnation(node string) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.incarnations[node]
}

// node returns the member that a status names by its node name, an address, a URL or a host of its own. The empty text
// names none.
func (d *directory) node(text string) (string, error) {
	if text == "" || nodeForm.MatchString(text) {
		return text, nil
	}
	key := text
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		key = u.Host
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if owners := d.owners[key]; len(owners) == 1 {
		return owners[0], nil
	}
	return "", fmt.Errorf("%.40q is not a node name or the address of one member", text)
}

// redirect adds to the error of a call the member that its answer names. Clients never call any other address.
func (d *directory) redirect(to string, err error) error {
	if d == nil || to == "" || err == nil {
		return err
	}
	member, unknown := d.node(to)
	if unknown != nil {
		return fmt.Errorf("%w; redirect: %w", err, unknown)
	}
	return target.Redirect{To: member, Err: err}
}

// lastLeader notes whether a member leads, and returns the member that last did so and has not stepped down since.
func (d *directory) lastLeader(node string, leads bool) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case leads:
		d.leader = node
	case d.leader == node:
		d.leader = ""
	}
	return d.leader
}
