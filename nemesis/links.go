package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// chosenLinks is the variant of a partition that cuts the links which the user has named.
const chosenLinks = "links"

// onLinks reports whether the family's faults are one action on links.
func (f Family) onLinks() bool {
	for _, kind := range f.Deeds {
		return kind.OnLinks && len(f.Deeds) == 1
	}
	return false
}

// onPath returns a nemesis that applies the action of a family to the links of a [selector.Path].
func onPath(name string, family Family, variant, sel string) (fault.Nemesis, error) {
	path, err := selector.ParsePath(sel)
	partitions := slices.Contains(family.Variants, isolate)
	switch {
	case !family.onLinks():
		return nil, fmt.Errorf(`%s does not apply to links; name its nodes, such as "leader" or "n1"`, name)
	case err != nil:
		return nil, err
	case partitions && variant == oneWay && path.Both:
		return nil, fmt.Errorf(`%s needs a direction, such as "from %s to %s"`, oneWay, path.From, path.To)
	case partitions && variant != oneWay && variant != "":
		return nil, fmt.Errorf(`%s chooses its own links; write "%s %s"`, variant, name, strings.ReplaceAll(sel, "-", " "))
	case partitions:
		variant = isolate // it accepts any nodes
	}

	return nemesisFunc(func(r *rand.Rand, v fault.View) *fault.Fault {
		nodes, links := path.Links(r, v)
		if !selector.InUse(v, links) {
			return nil
		}
		// The family chooses the settings, as it would for all links of these nodes.
		f := family.New(variant, strings.Join(nodes, selector.Separator)).Next(r, v)
		if f == nil {
			return nil
		}
		f.Selector = sel
		f.Deeds[0].Links = links
		if partitions {
			f.Variant = chosenLinks
		}
		return f
	}), nil
}
