package described

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandsBeforeEveryStart(t *testing.T) {
	for _, c := range []struct {
		prepare, first, again string
		fails                 bool
	}{
		{`{when: always, program: echo, arguments: ["{{.Node}}'s $HOME"]}`, "n1's $HOME\n<a b>", "n1's $HOME\n<a b>", false},
		{`{when: restart, program: echo, arguments: ["-x * $(id)"], adds_arguments: true}`, "<a b>", "<a b><-x><*><$(id)>", false},
		{`{when: always, program: echo, adds_arguments: true}`, "<a b>", "<a b>", false},
		{`{when: always, program: "false", only: others}`, "<a b>", "<a b>", false},
		{`{when: always, program: "false"}`, "", "", true},
		{`{when: always, program: "false", adds_arguments: true}`, "", "", true},
	} {
		system := targetFrom(t, "program: printf\narguments: ['<%s>', a b]\ndriver: {program: sh}\nprepare: ["+c.prepare+"]").(*Target)
		require.Empty(t, system.Spare())
		for restarts, want := range map[bool]string{false: c.first, true: c.again} {
			place := system.description.placeholder("n1", 3)
			place.Restarts = restarts
			command := system.Spec(place).Command
			output, err := exec.Command(command[0], command[1:]...).Output()
			require.Equal(t, c.fails, err != nil, c.prepare)
			require.Equal(t, want, string(output), c.prepare)
		}
	}
}
