//go:build unix

package compat_test

import (
	"fmt"
	"reflect"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// namedReadersOpen has a named reader handle some messages at a peer of one release. With that folder, today's peer must count the
// rest, and the reader must continue.
func namedReadersOpen(t *testing.T, writer, reader build) {
	till := newSaver(t, "till")
	till.start(t, writer.peer)
	billing := readTwoOfFive(t, till, writer)
	till.awaitReader(t, billingBehindBy(3))
	till.restartAs(t, reader)
	till.awaitReader(t, billingBehindBy(3))
	billing.wantThirdSale(t, reader)
	till.awaitReader(t, billingBehindBy(2))
}

// aNameResumes has a named reader handle some messages at a peer of one release. With that folder, the command of the other must
// continue without the resume file.
func aNameResumes(t *testing.T, writer, reader build) { resumeByNameAt(t, "till", writer, reader) }

// aNameResumesAtARenamedMachine needs the folder's ID in the reader's record.
func aNameResumesAtARenamedMachine(t *testing.T, writer, reader build) {
	resumeByNameAt(t, "counter", writer, reader)
}

func resumeByNameAt(t *testing.T, laterName string, writer, reader build) {
	till := newSaver(t, "till")
	till.start(t, writer.peer)
	readTwoOfFive(t, till, writer)
	till.awaitReader(t, billingBehindBy(3))
	till.rename(laterName)
	till.restartAs(t, reader)
	got := output(t, reader.peer, "listen", "sales/#", "--via", till.apiAddr, "--name", "billing", "--count", "1", "--timeout", patience.String())
	if string(got) != "till [sales/2]: paid\n" {
		t.Errorf("the reader continues with %q", got)
	}
}

// namedReadersCross has a named reader handle some messages at a peer of one release. A neighbor of the other release must count the
// rest, also after the command of that release has continued.
func namedReadersCross(t *testing.T, one, other build) {
	till := newSaver(t, "till")
	till.start(t, one.peer)
	office := newSaver(t, "office")
	office.join(till)
	office.start(t, other.peer)
	office.awaitLink(t)
	billing := readTwoOfFive(t, till, one)
	office.awaitReader(t, billingBehindBy(3))
	billing.wantThirdSale(t, other)
	office.awaitReader(t, billingBehindBy(2))
}

// readTwoOfFive publishes five sales among other messages, and has the reader named billing handle the first two.
func readTwoOfFive(t *testing.T, till *machine, b build) reader {
	for number := range 5 {
		till.post(t, sale(number))
		till.post(t, node.Post{Topic: "weather", Text: []byte("is not counted")})
	}
	billing := newReader(t, till, "sales/#", "--history", "--name", "billing")
	billing.read(t, b, "--count", "2")
	return billing
}

func (r reader) wantThirdSale(t *testing.T, b build) {
	t.Helper()
	if got := r.read(t, b, "--count", "1"); got != "till [sales/2]: paid\n" {
		t.Errorf("the reader continues with %q", got)
	}
}

func billingBehindBy(waiting uint64) node.Reader {
	return node.Reader{Name: "billing", Filters: []string{"sales/#"}, Peer: "till", Waiting: waiting}
}

// awaitReader waits until the machine's peer lists this reader, and no other.
func (m *machine) awaitReader(t *testing.T, want node.Reader) {
	t.Helper()
	testkit.Succeeds(t, patience, m.name+" lists the reader", func() error {
		got, err := m.client.Readers(t.Context())
		if err != nil {
			return err
		}
		for i := range got {
			got[i].LagMS = 0 // it grows
			got[i].IdleMS = 0
		}
		if !reflect.DeepEqual(got, []node.Reader{want}) {
			return fmt.Errorf("it lists %+v, want %+v", got, want)
		}
		return nil
	})
}
