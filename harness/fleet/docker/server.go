package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"

	cerrdefs "github.com/containerd/errdefs"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// This file chooses, builds and pulls the images of servers.

// Images returns the possible image names of a server's version: the official one, and the one that sunder builds.
// Versions with planted bugs have no official image.
func Images(t target.Entry, version string) (official, built string) {
	if t.Recipe != nil {
		recipe := t.Source(version)
		built = recipe.Ref()
		if recipe.Edition != "" {
			return "", built
		}
	}
	if t.Image != nil {
		official = t.Image(version)
	}
	return official, built
}

// instrumentation returns those of the capabilities that a version's server has only if sunder builds it.
func instrumentation(t target.Entry, version string, of []capability.Name) (added []capability.Name) {
	if t.Recipe == nil {
		return nil
	}
	recipe := t.Source(version)
	if recipe.Clock && slices.Contains(of, capability.NodeClock) {
		added = append(added, capability.NodeClock)
	}
	if (len(recipe.Points) > 0 || recipe.Checkout != nil) && slices.Contains(of, capability.NodeFailpoint) {
		added = append(added, capability.NodeFailpoint)
	}
	return added
}

// features names, for users, a result of [instrumentation] that is not empty.
func features(added []capability.Name) string {
	switch {
	case len(added) > 1:
		return "clock faults, --speed and failpoints"
	case added[0] == capability.NodeClock:
		return "clock faults and --speed"
	}
	return "failpoints"
}

// A serverImage is the image that a run uses for one version.
type serverImage struct {
	ref string
	// plain says that the image lacks the clock and the failpoints that this sunder would add.
	plain bool
}

// A server is one version of a run's target, whose image is to be found.
type server struct {
	engine          *Engine
	run             provider.Config
	version         string
	official, built string // see [Images]
}

func newServer(engine *Engine, run provider.Config, version string) server {
	s := server{engine: engine, run: run, version: version}
	s.official, s.built = Images(run.Target, version)
	return s
}

// image returns the named image or, if the name is empty, the most suitable one that can be had.
func (s server) image(ctx context.Context, named string) (image serverImage, err error) {
	if named != "" && named != s.built {
		image.ref, err = named, needImage(ctx, s.engine, named, s.run.Say)
	} else {
		image.ref, err = s.first(ctx, s.sources(named != ""))
	}
	if err != nil || s.built == "" {
		return image, err
	}
	current, err := s.current(ctx)
	image.plain = image.ref != current
	return image, err
}

// A source returns the name of an image that the engine then has, or "" if it does not apply.
type source func(context.Context) (string, error)

// sources returns the ways to get an image, in the order of preference. A build takes minutes and a pull seconds, so
// sunder's image comes first only if the run has a use for its clock or its failpoints.
func (s server) sources(onlyBuilt bool) []source {
	official, outdated := s.present(s.official), s.present(s.built)
	switch {
	case s.official == "" && s.built != "" && s.run.Target.Source(s.version).Checkout != nil:
		return []source{s.currentWithNotes, s.build}
	case len(instrumentation(s.run.Target, s.version, s.run.Required)) > 0:
		return []source{s.current, s.build}
	case onlyBuilt:
		return []source{s.current, s.build, outdated}
	case len(instrumentation(s.run.Target, s.version, s.run.Faults)) > 0:
		return []source{s.current, official, s.build, outdated, s.pull}
	}
	return []source{official, outdated, s.pull, s.build}
}

// first returns the image of the first source that works.
func (s server) first(ctx context.Context, sources []source) (string, error) {
	var errs []error
	for _, get := range sources {
		switch ref, err := get(ctx); {
		case ctx.Err() != nil:
			return "", ctx.Err()
		case err != nil:
			errs = append(errs, err)
		case ref != "":
			for _, err := range errs {
				fmt.Fprintf(s.run.Say, "warning: %v\n", err)
			}
			return ref, nil
		}
	}
	return "", fmt.Errorf("there is no suitable image of %s: %w", cmp.Or(s.version, s.official), errors.Join(errs...))
}

// present is the source of an image that the engine already has.
func (s server) present(ref string) source {
	return func(ctx context.Context) (string, error) {
		if ref == "" {
			return "", nil
		}
		if _, ok, err := s.engine.HasImage(ctx, ref); !ok {
			return "", err
		}
		return ref, nil
	}
}

// current is the source of sunder's image, if the engine has it and it is not outdated.
func (s server) current(ctx context.Context) (string, error) {
	if ok, err := s.engine.hasBuilt(ctx, s.run.Target.Source(s.version)); !ok {
		return "", err
	}
	return s.built, nil
}

// currentWithNotes is [server.current], and repeats the warnings of the build if its program is still cached.
func (s server) currentWithNotes(ctx context.Context) (string, error) {
	ref, err := s.current(ctx)
	if ref == "" {
		return "", err
	}
	recipe := s.run.Target.Source(s.version)
	_, there, err := programs.Cached(recipe, s.engine.arch())
	if there {
		_, err = programs.Program(ctx, recipe, s.engine.arch(), false, s.run.Say)
	}
	return ref, err
}

func (s server) build(ctx context.Context) (string, error) {
	if s.built == "" {
		return "", nil
	}
	if err := s.buildable(); err != nil {
		return "", err
	}
	_, err := s.engine.BuildImage(ctx, s.run.Target.Source(s.version), false, s.run.Say)
	return s.built, err
}

// buildable returns an error if sunder certainly cannot build the server's image.
func (s server) buildable() error {
	recipe := s.run.Target.Source(s.version)
	if _, cached, err := programs.Cached(recipe, s.engine.arch()); cached || err != nil {
		return err
	}
	if _, err := exec.LookPath("go"); err != nil {
		return fmt.Errorf("building %s needs Go (https://go.dev/dl); or run 'sunder images build %s@%s' on another "+
			"machine, and copy the image with 'docker save' and 'docker load'", s.built, recipe.Name, recipe.Called())
	}
	return nil
}

func (s server) pull(ctx context.Context) (string, error) {
	if s.official == "" {
		return "", nil
	}
	return s.official, pull(ctx, s.engine, s.official, s.run.Say)
}

// available returns an error if [server.image] would certainly fail.
func (s server) available(ctx context.Context) error {
	if s.built == "" {
		return s.engine.reachable(ctx, s.official)
	}
	if _, ok, err := s.engine.HasImage(ctx, s.built); ok || err != nil {
		return err
	}
	err := s.buildable()
	if err == nil || s.official == "" {
		return err
	}
	if unreachable := s.engine.reachable(ctx, s.official); unreachable != nil {
		return fmt.Errorf("%w; %w", unreachable, err)
	}
	return nil
}

// labelRecipe has the fingerprint of the recipe that a server's image was built from. An image of an earlier release
// has the same name, but may lack the clock or speak another protocol for failpoints.
const labelRecipe = "sunder.recipe"

// hasBuilt reports whether the engine has an image that was built from exactly this recipe.
func (e *Engine) hasBuilt(ctx context.Context, r programs.Recipe) (bool, error) {
	i, err := e.client.ImageInspect(ctx, r.Ref())
	if cerrdefs.IsNotFound(err) {
		return false, nil
	}
	return err == nil && i.Config != nil && i.Config.Labels[labelRecipe] == r.Fingerprint(), err
}

// BuildImage makes the image [programs.Recipe.Ref], which contains only the server, and reports whether it had to.
// Unless anew is set, it keeps an image that is up to date, and uses a cached program. Progress messages go to say.
func (e *Engine) BuildImage(ctx context.Context, r programs.Recipe, anew bool, say io.Writer) (built bool, err error) {
	if ok, err := e.hasBuilt(ctx, r); ok && !anew || err != nil {
		return false, err
	}
	program, err := programs.Program(ctx, r, e.arch(), anew, say)
	if err != nil {
		return false, err
	}
	fmt.Fprintf(say, "making image %s\n", r.Ref())
	changes := []string{fmt.Sprintf("ENTRYPOINT [%q]", r.Path), fmt.Sprintf("LABEL %s=%s", labelRecipe, r.Fingerprint())}
	err = e.importLayer(ctx, r.Ref(), r.Name+" "+r.Version+" from "+r.Module, changes,
		func(w io.Writer) error { return writeLayer(w, program, r.Path) })
	return err == nil, err
}

// needImage pulls an image unless it exists.
func needImage(ctx context.Context, engine *Engine, ref string, say io.Writer) error {
	if _, ok, err := engine.HasImage(ctx, ref); ok || err != nil {
		return err
	}
	return pull(ctx, engine, ref, say)
}

// pull pulls an image. It gives up if there is no progress for a while, because an engine can take long to notice that
// it reaches no registry.
func pull(ctx context.Context, engine *Engine, ref string, say io.Writer) error {
	fmt.Fprintf(say, "pulling %s\n", ref)
	ctx, stalled := newStall(ctx, pullPatience)
	defer stalled.stop()
	err := engine.pull(ctx, ref, func(string) { stalled.moved() })
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("pull %s: %w", ref, context.Cause(ctx))
	}
	return err
}
