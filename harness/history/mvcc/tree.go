package mvcc

import "hash/maphash"

// tree is an immutable map of keys, in order. A change copies only the path to its key, so a replay can keep many
// states of a large store. The nil tree is empty.
//
// It is a treap (Seidel and Aragon, 1996) whose priorities are hashes of the keys. Trees with the same keys therefore
// have the same shape, and a comparison skips the subtrees whose digests are equal. The seed is random, so
// different subtrees have equal digests with a probability of 2^-64, whatever the input.
type tree struct {
	kv          *KV
	left, right *tree
	priority    uint64
	digest      uint64 // the sum of the hashes of all its KVs
	leased      bool   // some key of the tree has a lease
}

var seed = maphash.MakeSeed()

func leaf(kv KV) *tree {
	return &tree{
		kv: &kv, priority: maphash.String(seed, kv.Key), digest: maphash.Comparable(seed, kv), leased: kv.Lease != 0,
	}
}

func (t *tree) sum() uint64 {
	if t == nil {
		return 0
	}
	return t.digest
}

// over returns a tree with the root of t and the given subtrees.
func (t *tree) over(left, right *tree) *tree {
	if left == t.left && right == t.right {
		return t
	}
	leased := t.kv.Lease != 0 || left != nil && left.leased || right != nil && right.leased
	digest := t.digest - t.left.sum() - t.right.sum() + left.sum() + right.sum()
	return &tree{t.kv, left, right, t.priority, digest, leased}
}

// with adds or replaces the key of a leaf.
func (t *tree) with(leaf *tree) *tree {
	switch {
	case t == nil || leaf.priority >= t.priority:
		left, _, right := t.split(leaf.kv.Key)
		return leaf.over(left, right)
	case leaf.kv.Key < t.kv.Key:
		return t.over(t.left.with(leaf), t.right)
	}
	return t.over(t.left, t.right.with(leaf))
}

func (t *tree) without(key string) *tree {
	left, _, right := t.split(key)
	return join(left, right)
}

// split returns the smaller keys, the key itself or nil, and the larger keys.
func (t *tree) split(key string) (left *tree, kv *KV, right *tree) {
	switch {
	case t == nil:
		return nil, nil, nil
	case key == t.kv.Key:
		return t.left, t.kv, t.right
	case key < t.kv.Key:
		left, kv, right = t.left.split(key)
		return left, kv, t.over(right, t.right)
	}
	left, kv, right = t.right.split(key)
	return t.over(t.left, left), kv, right
}

// join unites two trees. All keys of the left one must be smaller.
func join(left, right *tree) *tree {
	switch {
	case left == nil:
		return right
	case right == nil:
		return left
	case left.priority >= right.priority:
		return left.over(left.left, join(left.right, right))
	}
	return right.over(join(left, right.left), right.right)
}

func (t *tree) get(key string) (KV, bool) {
	for t != nil {
		switch {
		case key == t.kv.Key:
			return *t.kv, true
		case key < t.kv.Key:
			t = t.left
		default:
			t = t.right
		}
	}
	return KV{}, false
}

func (t *tree) appendSpan(kvs []KV, s Span) []KV {
	switch {
	case t == nil:
		return kvs
	case t.kv.Key < s.Key:
		return t.right.appendSpan(kvs, s)
	case !s.Has(t.kv.Key):
		return t.left.appendSpan(kvs, s)
	}
	return t.right.appendSpan(append(t.left.appendSpan(kvs, s), *t.kv), s)
}

func (t *tree) appendLeased(kvs []KV) []KV {
	if t == nil || !t.leased {
		return kvs
	}
	kvs = t.left.appendLeased(kvs)
	if t.kv.Lease != 0 {
		kvs = append(kvs, *t.kv)
	}
	return t.right.appendLeased(kvs)
}

// appendDifferent appends, in order, the keys that are not the same in both trees.
func appendDifferent(keys []string, a, b *tree) []string {
	if a == b || a.sum() == b.sum() {
		return keys
	}
	if a == nil || b != nil && b.priority > a.priority {
		a, b = b, a
	}
	left, kv, right := b.split(a.kv.Key)
	keys = appendDifferent(keys, a.left, left)
	if kv != a.kv && (kv == nil || *kv != *a.kv) {
		keys = append(keys, a.kv.Key)
	}
	return appendDifferent(keys, a.right, right)
}
