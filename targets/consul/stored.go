package consul

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"go.etcd.io/bbolt"

	"github.com/sunder-dev/sunder/harness/history"
)

// Stored implements [target.StorageReader] for both of Consul's log stores: raft-boltdb, and raft-wal.
func (t *Target) Stored(ctx context.Context, dataDir string) (s history.Stored, err error) {
	dir := filepath.Join(dataDir, "consul", "raft")
	err = viewCopy(filepath.Join(dir, "raft.db"), func(tx *bbolt.Tx) error {
		return errors.Join(addStates(&s, tx.Bucket([]byte("conf")), binary.BigEndian), addBoltEntries(&s, tx))
	})
	if !errors.Is(err, fs.ErrNotExist) { // Consul prefers an existing raft.db to its configuration
		return s, err
	}
	dir = filepath.Join(dir, "wal")
	err = viewCopy(filepath.Join(dir, "wal-meta.db"), func(tx *bbolt.Tx) error {
		return addStates(&s, tx.Bucket([]byte("stable")), binary.LittleEndian)
	})
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = addSegments(ctx, &s, dir)
	}
	return s, err
}

// viewCopy reads a copy of a bbolt database. bbolt maps its file into memory, and a page fault could deadlock the
// controller if it also serves the file system.
func viewCopy(path string, view func(*bbolt.Tx) error) (err error) {
	original, err := os.Open(path)
	if err != nil {
		return err
	}
	defer original.Close()
	clone, err := os.CreateTemp("", "sunder-bolt-")
	if err != nil {
		return fmt.Errorf("copy %s: %v", filepath.Base(path), err) //nolint:errorlint // it must not pass for a missing store
	}
	defer func() { err = errors.Join(err, os.Remove(clone.Name())) }()
	size, err := io.Copy(clone, original)
	if err = errors.Join(err, clone.Close()); err != nil || size == 0 {
		return err
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil { // bbolt does not validate pages
			err = fmt.Errorf("%s is damaged: %v", filepath.Base(path), p)
		}
	}()
	db, err := bbolt.Open(clone.Name(), 0, &bbolt.Options{ReadOnly: true})
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	defer db.Close()
	return db.View(view)
}

// addStates adds the last vote and the current term. It omits the candidate, which hashicorp/raft writes separately
// (hashicorp/raft#661), so that after a crash it may be that of an earlier term.
func addStates(s *history.Stored, bucket *bbolt.Bucket, order binary.ByteOrder) error {
	if bucket == nil {
		return nil
	}
	var voted, current uint64
	for key, term := range map[string]*uint64{"LastVoteTerm": &voted, "CurrentTerm": &current} {
		switch value := bucket.Get([]byte(key)); len(value) {
		case 0:
		case 8:
			*term = order.Uint64(value)
		default:
			return fmt.Errorf("%s has %d bytes", key, len(value))
		}
	}
	s.AddState(history.HardState{Term: voted, Voted: voted > 0})
	if current != voted {
		s.AddState(history.HardState{Term: current})
	}
	return nil
}

func addBoltEntries(s *history.Stored, tx *bbolt.Tx) error {
	logs := tx.Bucket([]byte("logs"))
	if logs == nil {
		return nil
	}
	var handle codec.MsgpackHandle
	return logs.ForEach(func(key, value []byte) error {
		var e struct {
			Index, Term uint64
			Type        byte
			Data        []byte
		}
		if err := codec.NewDecoderBytes(value, &handle).Decode(&e); err != nil {
			return fmt.Errorf("log entry %x: %w", key, err)
		}
		addEntry(s, e.Index, e.Term, e.Type, e.Data)
		return nil
	})
}

// addEntry adds a log entry, except for the first: each server writes that itself, with the members in its own order.
func addEntry(s *history.Stored, index, term uint64, kind byte, data []byte) {
	if index > 1 {
		s.AddEntry(index, term, kind, data)
	}
}
