package redis_test

import (
	"fmt"

	"github.com/sunder-dev/sunder/targets/redis"
)

// This target waits for one replica to confirm each write.
func ExampleTarget() {
	target := &redis.Target{Wait: 1}
	fmt.Println(target.Fits(2))
	// Output: a failover needs at least 3 nodes, got 2
}
