package forms

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// manifest reads the etcd container of a Pod, or of a resource with a Pod template.
func (r *reader) manifest(path string, tree deploy.Tree) error {
	containers := slices.Concat(objects(tree.Get("spec.containers")), objects(tree.Get("spec.template.spec.containers")))
	if len(containers) > 1 {
		containers = slices.DeleteFunc(containers, func(c deploy.Tree) bool { return c.Text("name") != "etcd" })
	}
	if len(containers) != 1 {
		return fmt.Errorf("%s: expected the manifest of a Pod or a StatefulSet with a container named etcd", path)
	}
	c := containers[0]
	if c["envFrom"] != nil {
		r.warn("%s: envFrom is not read; add its variables as an environment file with --server-config", path)
	}
	for _, v := range objects(c["env"]) {
		if name := v.Text("name"); v["valueFrom"] == nil {
			r.variables[name] = variable{r.expand(v.Text("value")), path}
		} else if strings.HasPrefix(name, "ETCD_") {
			r.LeftOut = append(r.LeftOut, Omission{name, "its value comes from the cluster"})
		}
	}
	command, _ := c["command"].([]any)
	args, _ := c["args"].([]any)
	var words []string
	for _, word := range slices.Concat(command, args) {
		words = append(words, fmt.Sprint(word))
	}
	if len(words) > 0 && strings.HasPrefix(words[0], "-") { // for the image's entry point
		words = slices.Insert(words, 0, "etcd")
	}
	r.isPod = true
	r.setCommand(path, words)
	return nil
}

// objects returns the mappings in a list.
func objects(value any) (all []deploy.Tree) {
	list, _ := value.([]any)
	for _, element := range list {
		if object, ok := element.(map[string]any); ok {
			all = append(all, object)
		}
	}
	return all
}
