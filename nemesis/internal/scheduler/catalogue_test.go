package scheduler_test

import (
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

func init() { scheduler.Parse = nemesis.Default().Parse }
