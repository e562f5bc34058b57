package liveness_test

import (
	"testing"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
)

func TestMain(m *testing.M) { checktest.Main(m, checkers.Default) }
