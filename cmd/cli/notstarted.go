package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// This file reports a suite, a search or a merge that could not start. Under cron nobody sees the exit code, and the
// last page may be green.

// reportNotStarted writes the error with which a command line has ended into its JUnit file and its memory, unless the
// command is no job, or has a result.
func (a app) reportNotStarted(ctx context.Context, args []string, cause error, say io.Writer) {
	cmd, rest, err := a.newRoot().Find(args)
	_, hasResult := errors.AsType[cmdline.ExitCode](cause)
	if err != nil || cause == nil || hasResult || ctx.Err() != nil || cmd.Flags().Lookup("pass-despite") == nil {
		return
	}
	job, ok := jobOf(cmd, rest)
	if !ok {
		return
	}

	result := record.NotStarted(job.series, time.Now(), cause)
	if os.Getenv("GITHUB_ACTIONS") == "true" {
		annotate(say, result)
	}
	if job.out != "" && isUnused(job.out) {
		err = errors.Join(os.MkdirAll(job.out, 0o755), reports.ReplaceFile(filepath.Join(job.out, reports.JUnitFile),
			func(w io.Writer) error { return index.JUnit(w, result) }))
	}
	if job.memory != "" {
		m := memory.Open(ctx, a.system(), job.memory, job.options)
		err = errors.Join(err, m.KeepFailure(result), m.Close())
	}
	if err != nil {
		console.Warn(say, "the failure to start was not recorded", []string{err.Error()})
	}
}

// A notStarted job is what can be read of its command line.
type notStarted struct {
	series, out, memory string
	options             memory.Options
}

// jobOf reads the arguments of a job, skipping those that are wrong. ok is false if nothing may be written.
func jobOf(cmd *cobra.Command, args []string) (job notStarted, ok bool) {
	flags := cmd.Flags()
	flags.ParseErrorsAllowlist.UnknownFlags = true
	_ = flags.ParseAll(args, func(flag *pflag.Flag, value string) error { // the command has reported the mistakes
		_ = flags.Set(flag.Name, value)
		return nil
	})
	_ = cmdline.ApplyDefaults(cmd, flags.Args()) // likewise

	// A flag that the command lacks has the zero value.
	job.out, _ = flags.GetString("out")
	job.memory, _ = flags.GetString("memory")
	limit, _ := flags.GetUint32("memory-limit")
	shard, _ := flags.GetString("shard")
	listsOnly, _ := flags.GetBool("list")
	job.options.Limit = int64(cmp.Or(limit, defaultMemoryLimit)) << 20
	job.options.Patience = 10 * time.Second // the error has been printed, and the job must end
	job.options.ReadOnly = shard != "" && shard != "1/1"

	switch cmd.Name() {
	case "suite":
		job.series = suiteSeries(flags.Arg(0))
	case "search":
		job.series = searchSeries(flags)
	case "merge":
		job.out = flags.Arg(0)
	}
	if job.memory != "" && overlap(job.memory, cmp.Or(job.out, filepath.Join(sunder.DefaultOut, "job"))) {
		_, err := os.Stat(filepath.Join(job.memory, memory.File)) // unless it is a memory, it may be the user's directory
		job.out = ""
		return job, err == nil && !listsOnly
	}
	isNight := job.memory != "" || cmd.Name() == "suite"
	if !isNight || record.Exists(filepath.Dir(job.out)) {
		job.out = ""
	}
	return job, !listsOnly
}

// isUnused reports whether a directory is missing or empty, but for the JUnit file of a job that could not start.
func isUnused(dir string) bool {
	entries, err := os.ReadDir(dir)
	if len(entries) == 1 {
		return record.SaysNotStarted(dir)
	}
	return len(entries) == 0 && (err == nil || errors.Is(err, os.ErrNotExist))
}
