package yamlfile

import "github.com/goccy/go-yaml/ast"

// A Node is a value in a format that another program owns, with aliases and merges resolved. The methods accept nil,
// which stands for a missing value.
type Node struct {
	Kind Kind
	// Text is a scalar as it was typed, without its quotes.
	Text string
	List []*Node
	Map  map[string]*Node
	// Tag includes its exclamation mark.
	Tag string
	// File and Line say where the value begins.
	File string
	Line int
}

// A Kind is the shape of a node.
type Kind int

// The kinds of nodes.
const (
	Null Kind = iota
	Scalar
	List
	Mapping
)

// ParseAll returns the documents of a text that are not empty. The limits apply to all of them together.
func ParseAll(name string, text []byte) ([]*Node, error) {
	d := &Document{name: name}
	bodies, err := parseBodies(text)
	if err == nil {
		d.aliases, err = resolveAliases(bodies...)
	}
	if err != nil {
		return nil, d.named(err)
	}
	var documents []*Node
	for _, body := range bodies {
		node, err := d.node(body)
		if err != nil {
			return nil, d.named(err)
		}
		if node.Kind != Null {
			documents = append(documents, node)
		}
	}
	return documents, nil
}

func (d *Document) node(n ast.Node) (_ *Node, err error) {
	node := &Node{File: d.name}
	if n != nil {
		node.Line = n.GetToken().Position.Line
	}
	content, tag := d.content(n)
	if tag != nil {
		node.Tag = tag.GetToken().Value
	}
	switch content := content.(type) {
	case nil, *ast.NullNode:
	case *ast.SequenceNode:
		node.Kind = List
		node.List = make([]*Node, len(content.Values))
		for i, element := range content.Values {
			if node.List[i], err = d.node(element); err != nil {
				return nil, err
			}
		}
	case *ast.MappingNode:
		node.Kind = Mapping
		node.Map = map[string]*Node{}
		err = d.eachPair(n, map[string]bool{}, func(key string, pair *ast.MappingValueNode) (err error) {
			node.Map[key], err = d.node(pair.Value)
			return err
		})
	default:
		node.Kind = Scalar
		node.Text, err = d.text(n)
	}
	return node, err
}

// Get returns the value under a path of keys, or nil.
func (n *Node) Get(keys ...string) *Node {
	for _, key := range keys {
		if n == nil {
			return nil
		}
		n = n.Map[key]
	}
	return n
}

// Is reports whether the node is of a kind. A missing one is null.
func (n *Node) Is(kind Kind) bool {
	if n == nil {
		return kind == Null
	}
	return n.Kind == kind
}

// TextAt returns the scalar under a path of keys, or "".
func (n *Node) TextAt(keys ...string) string {
	if n = n.Get(keys...); n == nil {
		return ""
	}
	return n.Text
}
