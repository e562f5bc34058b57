package targetset

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

func TestFeatures(t *testing.T) {
	require.Equal(t, []string{"Hasher"}, Features(struct {
		target.Target
		target.Hasher
	}{}))
}

func TestEveryOptionalInterfaceIsAFeature(t *testing.T) {
	listed := []string{"Target", "Client", "Locker", "Elector", "Tenure", "TransientError"} // required, or not of the target itself
	for field := range reflect.TypeFor[optional]().Fields() {
		listed = append(listed, field.Name)
	}
	files, err := filepath.Glob("../../../harness/target/*.go")
	require.NoError(t, err)
	var declared []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(`(?m)^type ([A-Z]\w*) interface`).FindAllSubmatch(text, -1) {
			declared = append(declared, string(match[1]))
		}
	}
	require.ElementsMatch(t, declared, listed)
}
