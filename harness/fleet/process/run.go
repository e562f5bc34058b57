package process

import (
	"os/exec"
	"syscall"
)

// Run runs a command from [exec.CommandContext] to its end. The command dies with this process, and Ctrl-C does not
// reach it. The end of its context kills its whole process group.
func Run(cmd *exec.Cmd) error {
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	thread := NewThread()
	defer thread.Close()
	if err := thread.Start(cmd); err != nil {
		return err
	}
	return cmd.Wait()
}
