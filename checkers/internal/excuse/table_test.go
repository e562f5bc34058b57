package excuse_test

// The tests of the table cover the rules that this package adds to it.
import _ "github.com/sunder-dev/sunder/checkers/precondition"
