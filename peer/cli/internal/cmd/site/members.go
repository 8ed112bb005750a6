package site

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/paste"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/alone"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/node"
)

// MembersCmd lists the peers in reach, and the machines that are missing.
type MembersCmd struct {
	target.Peer
	Timeout time.Duration `env:"-" default:"1s" help:"How long to wait for peers that do not answer, at most 30s. Default: ${default}." placeholder:"DURATION"`
	JSON    bool          `name:"json" help:"Print the list as JSON."`
	Forget  *string       `name:"remove" aliases:"forget" env:"-" help:"Remove this missing or stopped machine from the list. Use it for a machine that will not return. If several machines have the name, all absent ones are removed." placeholder:"NAME"`
}

func (c *MembersCmd) Run(s *iostreams.Streams) error {
	if err := cmdflag.CheckTimeout(c.Timeout); err != nil {
		return exit.UsageError{Err: err}
	}
	client, err := c.Client()
	if err != nil {
		return err
	}
	if c.Forget != nil {
		return c.forget(client, s)
	}
	list, err := client.Members(context.Background(), c.Timeout)
	if err != nil {
		return err
	}
	if c.JSON {
		err = api.NewEncoder(s.Out).Encode(list)
	} else {
		err = iostreams.WriteLines(s.Out, membersTable(list.Members))
		s.Sayf("%d answered within %v; peers that are paused or partitioned do not answer", len(list.Members), c.Timeout)
	}
	for _, m := range list.Missing {
		s.Sayf("missing: %s", display.AppendEscaped(nil, []byte(MissingText(m, time.Now()))))
	}
	if len(list.Missing) > 0 {
		s.Sayf("check the power, the service and the network of each missing machine; `%s members --remove %s` is for a machine that is permanently gone",
			s.Program, paste.Word(list.Missing[0].Name, "NAME"))
	}
	for _, m := range list.Stopped {
		s.Sayf("note: %s was stopped %s ago, and has not returned", display.AppendEscaped(nil, []byte(m.Name)), uptimeText(time.Duration(m.AwayMS)*time.Millisecond))
	}
	for _, warning := range append(list.Warnings, lockedOut(list.Members)...) {
		s.Sayf("warning: %s; %s [%s]", display.AppendEscaped(nil, []byte(warning.Text)), progname.Replace(warning.Remedy, s.Program), display.AppendEscaped(nil, []byte(warning.Cause)))
	}
	alone.Warn(client, s, "it lists only itself")
	return err
}

// lockedOut returns the first warning from any member that some machine cannot join the mesh
// because it has a different key.
func lockedOut(members []node.Member) []node.Warning {
	for _, m := range members {
		if i := slices.IndexFunc(m.Warnings, func(w node.Warning) bool { return w.Cause == string(doctor.LockedOut) }); i >= 0 {
			return m.Warnings[i : i+1]
		}
	}
	return nil
}

func (c *MembersCmd) forget(client *api.Client, s *iostreams.Streams) error {
	if err := client.ForgetMember(context.Background(), *c.Forget); err != nil {
		return err
	}
	readers, _ := client.Readers(context.Background()) // the list is only for a hint, so an error does not matter
	if text := leftBehind(readers, *c.Forget); text != "" {
		s.Sayf("%s", progname.Replace(text, s.Program))
	}
	return nil
}

// leftBehind returns a hint for `members --remove`: the disconnected named readers that last used
// the forgotten machine stay in the list of readers. It returns "" if there are none.
func leftBehind(readers []node.Reader, machine string) string {
	var names []string
	for _, r := range readers {
		if r.Peer == machine && !r.Connected {
			names = append(names, r.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("its readers stay listed (%d, such as %q); `hearsay readers --remove %s` is for one that no other machine takes over",
		len(names), names[0], paste.Word(names[0], "NAME"))
}

func MissingText(m node.MissingMember, now time.Time) string {
	text := m.Name + ", last at " + m.Addr
	if m.AwayMS == 0 {
		return text + ", noticed just now"
	}
	away := time.Duration(m.AwayMS) * time.Millisecond
	return fmt.Sprintf("%s, since %s (%s)", text, now.Add(-away).Format("2006-01-02 15:04:05 MST"), uptimeText(away))
}

func membersTable(members []node.Member) []byte {
	rows := [][]string{{"NAME", "ADDRESS", "RELEASE", "KEY", "UPTIME", "DISK", "BEHIND", "STATE"}}
	for _, m := range members {
		rows = append(rows, []string{
			m.Name, m.Addr, m.Release, cmp.Or(strings.Join(m.Keys, ","), "none"),
			uptimeText(time.Duration(m.UptimeMS) * time.Millisecond), diskText(m.Disk), strconv.FormatUint(m.Behind, 10),
			cmp.Or(string(m.State), "-"),
		})
	}
	return alignColumns(rows)
}

func uptimeText(uptime time.Duration) string {
	const day = 24 * time.Hour
	if uptime < day {
		return uptime.Truncate(time.Second).String()
	}
	return fmt.Sprintf("%dd%dh", uptime/day, uptime%day/time.Hour)
}

func diskText(disk *node.MemberDisk) string {
	switch {
	case disk == nil:
		return "none"
	case disk.Failing:
		return "FAILING"
	}
	return fmt.Sprintf("%.1fMiB", float64(disk.Bytes)/(1<<20))
}

// alignColumns returns a table. Its cells come from other peers, so they are escaped.
func alignColumns(rows [][]string) []byte {
	var table bytes.Buffer
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		var line []byte
		for _, cell := range row {
			line = append(display.AppendEscaped(line, []byte(cell)), '\t')
		}
		_, _ = w.Write(append(bytes.TrimRight(line, "\t"), '\n')) // writing to a buffer cannot fail
	}
	_ = w.Flush()
	return table.Bytes()
}
