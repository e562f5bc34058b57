package yamlfile

import "github.com/goccy/go-yaml/ast"

// CheckPlain returns an error if the document has an anchor, an alias, a merge, a tag or a null.
func (d *Document) CheckPlain() error {
	var p plain
	ast.Walk(&p, d.body)
	return d.named(p.err)
}

// plain finds the first node that is not a plain value.
type plain struct{ err error }

// Visit implements [ast.Visitor].
func (p *plain) Visit(n ast.Node) ast.Visitor {
	if p.err != nil {
		return nil
	}
	switch n.(type) {
	case *ast.AliasNode, *ast.AnchorNode, *ast.MergeKeyNode:
		p.err = errorAt(n, "anchors, aliases and merges are not supported")
	case *ast.TagNode:
		p.err = errorAt(n, "tags are not supported")
	case *ast.NullNode:
		p.err = errorAt(n, "a value is missing")
	}
	return p
}
