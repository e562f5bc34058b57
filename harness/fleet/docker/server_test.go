//go:build unix

package docker

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

const officialStore, builtStore = "example.com/store:v1.0.0", "sunder/store:v1.0.0"

var store = target.Entry{
	Version: "v1.0.0",
	Image:   func(version string) string { return "example.com/store:" + version },
	Recipe: func(version string) programs.Recipe {
		return programs.Recipe{
			Name: "store", Version: version, Module: "example.com/store", Path: "/store", Clock: true, Points: []string{"a"},
		}
	},
	Bugs: []target.Bug{{Name: "forget"}},
}

// A version with planted bugs has no official image, and its official name would not be a valid reference.
func TestBugEditionsHaveNoOfficialImage(t *testing.T) {
	official, built := Images(store, "v1.0.0")
	require.Equal(t, []string{officialStore, builtStore}, []string{official, built})
	official, built = Images(store, "v1.0.0+bugs")
	require.Empty(t, official)
	require.Regexp(t, "^sunder/store:v1.0.0-bugs-", built)
}

// imageSupply says which images an engine has, and which it can get.
type imageSupply struct{ official, current, outdated, registry, buildable bool }

// engine returns an engine with this supply, on a machine without Go.
func (s imageSupply) engine(t *testing.T) *Engine {
	fake, recipe := newFakeEngine(t, nativeInfo(t)), store.Source(store.Version)
	t.Setenv("PATH", "")
	has := func(ref, fingerprint string) {
		fake.on("GET /images/"+ref+"/json", object{"Config": object{"Labels": object{labelRecipe: fingerprint}}})
	}
	switch {
	case s.current:
		has(builtStore, recipe.Fingerprint())
	case s.outdated:
		has(builtStore, "")
	}
	if s.official {
		has(officialStore, "")
	}
	if s.registry {
		fake.on("GET /distribution/"+officialStore+"/json", object{})
	}
	fake.on("POST /images/create", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch query := r.URL.Query(); {
		case query.Has("fromSrc"):
			assert.Contains(t, query["changes"], "LABEL "+labelRecipe+"="+recipe.Fingerprint())
			has(builtStore, recipe.Fingerprint())
		case s.registry:
			has(officialStore, "")
		default:
			fmt.Fprint(w, `{"error": "no such host"}`)
		}
	}))
	e := fake.connect(t)
	if s.buildable {
		path, _, err := programs.Cached(recipe, e.arch())
		require.NoError(t, err)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte("a program"), 0o755))
	}
	return e
}

func TestTheChoiceOfAnImage(t *testing.T) {
	official, current, outdated := serverImage{officialStore, true}, serverImage{builtStore, false}, serverImage{builtStore, true}
	var none serverImage
	for name, c := range map[string]struct {
		imageSupply
		// The images of runs that have no use for a clock, that may use it, and that need it.
		unused, optional, required serverImage
	}{
		"both are there":          {imageSupply{official: true, current: true}, official, current, current},
		"the official is there":   {imageSupply{official: true, buildable: true}, official, official, current},
		"neither is there":        {imageSupply{registry: true, buildable: true}, official, current, current},
		"no registry":             {imageSupply{buildable: true}, current, current, current},
		"no Go":                   {imageSupply{registry: true}, official, official, none},
		"an outdated one":         {imageSupply{outdated: true, buildable: true}, outdated, current, current},
		"an outdated one, no Go":  {imageSupply{outdated: true}, outdated, outdated, none},
		"neither Go nor registry": {imageSupply{}, none, none, none},
	} {
		for use, run := range map[string]struct {
			faults, required names
			want             serverImage
		}{"unused": {disks, disks, c.unused}, "optional": {deep, nil, c.optional}, "required": {clocks, clocks, c.required}} {
			t.Run(name+"/"+use, func(t *testing.T) {
				config := provider.Config{Target: store, Faults: run.faults, Required: run.required, Say: io.Discard}
				s := newServer(c.engine(t), config, store.Version)
				unavailable := s.available(t.Context())
				got, err := s.image(t.Context(), "")
				require.Equal(t, run.want, got)
				if run.want == none {
					require.ErrorContains(t, err, "sunder images build store@v1.0.0")
					return
				}
				require.NoError(t, err)
				require.NoError(t, unavailable)
			})
		}
	}
}

func TestTheImageOfACheckoutRepeatsTheWarningsOfItsBuild(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	snapshot := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(snapshot, "source"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(snapshot, "source", "manifest.json"), []byte("{}"), 0o644))
	recipe := programs.Recipe{Name: "kv", Edition: programs.SourceEdition, Checkout: &programs.Checkout{Pinned: snapshot}}
	fake.on("GET /images/"+recipe.Ref()+"/json", object{"Config": object{"Labels": object{labelRecipe: recipe.Fingerprint()}}})
	e := fake.connect(t)
	path, _, err := programs.Cached(recipe, e.arch())
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte("a program"), 0o755))
	require.NoError(t, os.WriteFile(path+".notes", []byte("a warning\n"), 0o644))

	var output strings.Builder
	entry := target.Entry{Recipe: func(string) programs.Recipe { return recipe }}
	image, err := newServer(e, provider.Config{Target: entry, Say: &output}, "").image(t.Context(), "")
	require.NoError(t, err)
	require.Equal(t, serverImage{ref: recipe.Ref()}, image)
	require.Equal(t, "a warning\n", output.String())
}
