package node

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// ScanLog passes the records in the write-ahead log of a stopped node to the functions, in the order in which they were
// written. The data of a membership change is the encoded list of members. It does not change any file.
func ScanLog(dir string, state func(core.HardState), entry func(index, term uint64, change bool, data []byte)) error {
	file, err := os.Open(filepath.Join(dir, walName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	for r := bufio.NewReader(file); ; {
		kind, content, err := new(wal).readRecord(r)
		switch {
		case errors.Is(err, errTorn), errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case len(content) < 16:
			return fmt.Errorf("%s has a record of %d bytes", file.Name(), len(content))
		}
		switch a, b := binary.BigEndian.Uint64(content), binary.BigEndian.Uint64(content[8:]); kind {
		case recordHardState:
			state(core.HardState{Term: a, Vote: core.ID(b)})
		case recordEntry, recordChange:
			entry(a, b, kind == recordChange, content[16:])
		}
	}
}
