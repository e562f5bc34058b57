package docker

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// Entry is the docker fleet in a catalogue.
func Entry() provider.Entry {
	return provider.Entry{
		About:  "containers in a private network, with packet rules on each link",
		Can:    capabilities(),
		Weight: 3,
		New: func(flags *flag.FlagSet) provider.Options {
			o := &options{}
			flags.Var(&o.images, "image", "container `image` to run, instead of the official one or the one that sunder "+
				"builds; with several versions, repeat it as VERSION=IMAGE")
			flags.BoolVar(&o.diskFaults, "disk-faults", false,
				"let the nemesis choose disk faults, for which the containers' agents get /dev/fuse and SYS_ADMIN")
			flags.BoolVar(&o.noTap, "no-tap", false, "do not read the Raft messages between members; saves some CPU time")
			return o
		},
		Examine:  examine,
		Clean:    clean,
		CleanRun: cleanRun,
	}
}

// clean removes the leftovers of dead runs, and the images of other builds of sunder.
func clean(ctx context.Context) (removed []string, err error) {
	engine, err := Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer engine.Close()
	runs, err := engine.clean(ctx, true)
	for _, r := range runs {
		if r.Kept != "" {
			removed = append(removed, fmt.Sprintf("kept     %s: %s", r.Run, r.Kept))
			continue
		}
		removed = append(removed, fmt.Sprintf("removed  %s: %d containers, %d networks, %d volumes", r.Run, r.Containers,
			r.Networks, r.Volumes))
	}
	stale, imagesErr := engine.cleanImages(ctx)
	for _, ref := range stale {
		removed = append(removed, fmt.Sprintf("removed  image %s, which this sunder does not use", ref))
	}
	return removed, errors.Join(err, imagesErr)
}

// cleanRun removes the leftovers of the dead run in a directory. It contacts the engine only if the run left a lease.
func cleanRun(ctx context.Context, dir string) error {
	lease := leaseOf(dir)
	if lease == "" {
		return nil
	}

	engine, err := Connect(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	return engine.cleanLease(ctx, lease)
}

type options struct {
	images            programs.Supplied
	diskFaults, noTap bool
}

var _ provider.Preparer = (*options)(nil)

// named returns the images that --image names, by version.
func (o *options) named(c provider.Config) (map[string]string, error) {
	if n := len(o.images); n > 1 && len(c.OtherVersions) == 0 { // like other flags, the last one counts
		return new(o.images[n-1:]).ByVersion("image", c.Version, nil)
	}
	return o.images.ByVersion("image", c.Version, c.OtherVersions)
}

// Check implements [provider.Options].
func (o *options) Check(c provider.Config) error {
	named, err := o.named(c)
	switch t := c.Target; {
	case err != nil:
		return err
	case t.Installed && t.Files == nil:
		return errors.New("no image can be made of the target's program, because the files that it needs are unknown")
	case !t.Self && !t.Installed && t.Image == nil && t.Recipe == nil && len(named) == 0:
		return errors.New("the target has no image; name one with --image")
	case len(c.OtherVersions) > 0 && t.Recipe == nil:
		return errors.New("the target has no recipe, so the path of its program in the image of another version is unknown")
	case o.noTap && slices.Contains(c.Faults, capability.LinkTap):
		return errors.New("--no-tap: a trigger waits for a Raft message, which only the tap can see")
	}
	for _, version := range versionsOf(c) {
		if named[version] == "" {
			continue
		}
		_, built := Images(c.Target, version)
		needs := instrumentation(c.Target, version, c.Required)
		if ref := named[version]; ref != built && len(needs) > 0 {
			return fmt.Errorf("--image %s rules out %s, because sunder did not build it; remove --image", ref, features(needs))
		}
	}
	return nil
}

func versionsOf(c provider.Config) []string { return append([]string{c.Version}, c.OtherVersions...) }

// Available implements [provider.Options]: an engine answers, and the image of the nodes is there or can be had.
func (o *options) Available(ctx context.Context, c provider.Config) error {
	engine, err := Connect(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	named, _ := o.named(c) // Check has reported the error
	switch ref := named[c.Version]; {
	case ref != "":
		return engine.reachable(ctx, ref)
	case c.Target.Self:
		return nil
	case c.Target.Installed:
		_, err := c.Target.Files()
		return cmp.Or(err, runsHere(engine))
	}
	return newServer(engine, c, c.Version).available(ctx)
}

// Prepare implements [provider.Preparer].
func (o *options) Prepare(ctx context.Context, c provider.Config) error {
	engine, err := Connect(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	engine.warnOfAbandoned(ctx, c.Say)
	if _, err := o.servers(ctx, engine, c); err != nil {
		return err
	}
	_, err = engine.OwnImage(ctx, c.Sunder, c.Say)
	return err
}

// servers returns the image of each version, and builds the run's tools. A version has none if its image is made of
// sunder or of this machine's files.
func (o *options) servers(ctx context.Context, engine *Engine, c provider.Config) (map[string]serverImage, error) {
	named, err := o.named(c)
	if err != nil {
		return nil, err
	}
	images := map[string]serverImage{}
	for _, version := range versionsOf(c) {
		if named[version] == "" && (c.Target.Self || c.Target.Installed) {
			continue
		}
		if images[version], err = newServer(engine, c, version).image(ctx, named[version]); err != nil {
			return nil, err
		}
	}
	return images, c.BuildTools(ctx)
}

// Open implements [provider.Options]. It connects to the engine, gets the images, and refuses a run that needs more
// than the engine allows.
func (o *options) Open(ctx context.Context, c provider.Config) (_ node.Fleet, _ map[string]string, err error) {
	engine, err := Connect(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("%w\n'sunder doctor' says what is missing; the built-in Raft runs without containers: "+
			"--target raft --fleet local", err)
	}
	f := New(engine, Config{Name: filepath.Base(c.Dir)})
	f.runDir = c.Dir
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close())
		}
	}()
	engine.warnOfAbandoned(ctx, c.Say)
	images, err := o.servers(ctx, engine, c)
	if err != nil {
		return nil, nil, err
	}
	if f.Agent, err = engine.OwnImage(ctx, c.Sunder, c.Say); err != nil {
		return nil, nil, err
	}
	if f.Image, err = nodeImage(ctx, engine, c, images[c.Version].ref); err != nil {
		return nil, nil, err
	}
	f.Image = cmp.Or(f.Image, f.Agent)
	f.noTap = o.noTap
	if c.Target.Self && !c.Target.Installed {
		f.Program = agentProgram
	}
	for _, version := range c.OtherVersions {
		f.AddVersion(version, images[version].ref, c.Target.Source(version).Path)
	}
	limits, err := o.offer(ctx, f, c, images)
	if err != nil {
		return nil, nil, err
	}
	e := engine.Facts()
	facts := map[string]string{
		"engine": e.Version, "engine_api": e.API, "kernel": e.Kernel, "cgroup": e.Cgroup, "storage": e.Storage,
		"agent": f.Agent, "image": f.Image,
	}
	if facts["image_id"], _, err = engine.HasImage(ctx, f.Image); err != nil {
		return nil, nil, err
	}
	used := []string{f.Image}
	for _, version := range c.OtherVersions {
		facts["image_"+version], used = images[version].ref, append(used, images[version].ref)
	}
	fmt.Fprintf(c.Say, "Image: %s.\n", strings.Join(used, ", "))
	if f.can(capability.NodeDisk) {
		facts["privileges"] = diskPrivileges
		fmt.Fprintf(c.Say, "For disk faults, the agents have %s. The servers have no capabilities.\n", diskPrivileges)
	}
	if len(limits) > 0 {
		facts["ruled_out"] = strings.Join(limits, " ")
		fmt.Fprintln(c.Say, strings.Join(limits, "\n"))
	}
	fmt.Fprintln(c.Say)
	return f, facts, nil
}

// offer enables the capabilities that the run's faults may need, as far as the user, the images and the engine allow.
// It returns a sentence for each limit, or an error if the run cannot do without a capability.
func (o *options) offer(
	ctx context.Context, f *Fleet, c provider.Config, images map[string]serverImage,
) (limits []string, err error) {
	wanted, required := slices.Concat(c.Faults, c.Required), c.Required
	ruleOut := func(why string, lacking ...capability.Name) {
		for _, r := range nodehost.RuleOut(wanted, why, lacking...) {
			f.ruledOut = append(f.ruledOut, r)
			limits = append(limits, r.String())
		}
	}
	for _, version := range versionsOf(c) {
		image := images[version]
		if lost := instrumentation(c.Target, version, wanted); image.plain && len(lost) > 0 {
			ruleOut("this sunder did not build "+image.ref, lost...)
		}
		if image.plain && strings.HasSuffix(version, "+"+target.BugsEdition) {
			limits = append(limits, image.ref+" may lack the planted bugs, because this sunder did not build it.")
		}
		if image.plain {
			wanted = capability.Missing(wanted, []capability.Name{capability.NodeClock, capability.NodeFailpoint})
		}
	}
	switch {
	case !slices.Contains(wanted, capability.NodeDisk) || slices.Contains(required, capability.NodeDisk):
	case o.diskFaults:
		required = append(slices.Clip(required), capability.NodeDisk)
	default:
		ruleOut("containers have them only with --disk-faults", capability.NodeDisk)
		wanted = capability.Missing(wanted, []capability.Name{capability.NodeDisk, capability.NodeFileNames})
	}
	f.ruledOut = nodehost.ByChoice(f.ruledOut) // the engine has not been asked yet
	f.Offer(wanted...)
	if err := f.prepare(ctx); err != nil {
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(wanted))) {
		switch lack := f.lacks[name]; {
		case lack == "":
		case slices.Contains(required, name):
			return nil, fmt.Errorf("the container engine lacks %s (%s): %w; %s", name, lack, capability.ErrUnsupported,
				remedy(name))
		default:
			ruleOut("the container engine does not allow them ("+lack+")", name)
		}
	}
	return limits, nil
}

// nodeImage returns the image of the nodes: the server's, or else one of an installed server's files. It is empty if
// the server is sunder itself. The nodes get sunder from a volume, so no image has to be built on another.
func nodeImage(ctx context.Context, engine *Engine, c provider.Config, ofServer string) (string, error) {
	switch {
	case !c.Target.Installed:
		return ofServer, nil
	case ofServer != "":
		return ofServer, needImage(ctx, engine, ofServer, c.Say)
	}
	files, err := c.Target.Files()
	if err != nil {
		return "", fmt.Errorf("%w; or pass --image with an image that contains it", err)
	}
	return engine.filesImage(ctx, files, c.Say)
}
