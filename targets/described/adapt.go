package described

// Adapts implements [target.Adaptive]. A file says nothing about the system's speed and timeouts.
func (*Target) Adapts() bool { return true }
