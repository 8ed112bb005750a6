package loopback

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	// envData is the folder in which a child makes its own.
	envData = "LOOPBACK_DATA"
	// envSync has JetStream sync each message.
	envSync = "LOOPBACK_SYNC"
	// envCopies is how many copies a peer waits for.
	envCopies = "LOOPBACK_COPIES"
	// replicas is how many peers hearsay has, and how many servers JetStream.
	replicas = 3
)

// BenchmarkAcknowledged compares acknowledged messages a second, with so many callers that each wait for their message. A round
// ends when the last is acknowledged. Three processes save each message. The folders are in TMPDIR, which must be on a real disk.
//
// Hearsay's callers are in the first peer, which acknowledges after its own sync, or a neighbor's too. JetStream's are in the server that leads the
// stream, connected without a socket, and it acknowledges once two servers have the message. The baseline writes and syncs a file.
func BenchmarkAcknowledged(b *testing.B) {
	bare := startProcess(b, "file", nil, []string{envData + "=" + b.TempDir()})
	peers := startSavingPeers(b)
	copying := startSavingPeers(b, envCopies+"=2")
	relaxed := startCluster(b)
	syncing := startCluster(b, envSync+"=1")
	for _, callers := range []int{1, 64} {
		b.Run(fmt.Sprintf("callers=%d", callers), func(b *testing.B) {
			o := order{Publish: 1000 * min(callers, 16), Size: 100, Callers: callers}
			f := figures{}
			for b.Loop() {
				file := (&group{b: b, members: []*process{bare}}).acknowledged(order{Publish: 1000, Size: 100, Callers: 1}, false)
				hearsay := (&group{b: b, members: peers.members}).acknowledged(o, true)
				copied := (&group{b: b, members: copying.members}).acknowledged(o, true)
				synced := (&group{b: b, members: syncing}).acknowledged(o, false)
				f.add("file/s", file)
				f.add("hearsay/s", hearsay)
				f.add("two-copies/s", copied)
				f.add("two-copies-of-jetstream-sync", copied/synced)
				f.add("jetstream/s", (&group{b: b, members: relaxed}).acknowledged(o, false))
				f.add("jetstream-sync/s", synced)
				f.add("hearsay-of-file", hearsay/file)
				f.add("hearsay-of-jetstream-sync", hearsay/synced)
			}
			f.report(b)
		})
	}
}

func startSavingPeers(b *testing.B, env ...string) *group {
	peers := &group{b: b}
	env = append(env, envData+"="+b.TempDir())
	for i := range replicas {
		peers.members = append(peers.members, startProcess(b, "hearsay", peers.upstream("hearsay", i), env))
	}
	form(peers)
	return peers
}

// acknowledged has the first member publish, and returns its messages a second. With read, the others must get them all.
func (g *group) acknowledged(o order, read bool) float64 {
	var others order
	if read {
		others.Expect = o.Publish
	}
	first := g.members[0]
	for _, p := range g.members[1:] {
		g.tell(p, others)
		g.hear(p)
	}
	g.tell(first, o)
	g.hear(first)
	began := time.Now()
	g.tell(first, order{})
	g.hear(first)
	took := time.Since(began)
	for _, p := range g.members[1:] {
		g.hear(p)
	}
	for _, p := range g.members {
		g.tell(p, order{})
		g.hear(p)
	}
	return float64(o.Publish) / took.Seconds()
}

// publishTogether shares the messages among callers.
func publishTogether(m member, o order) {
	var callers sync.WaitGroup
	for first := range o.Callers {
		callers.Go(func() {
			message := make([]byte, o.Size)
			for i := first; i < o.Publish; i += o.Callers {
				m.publish(message)
			}
		})
	}
	callers.Wait()
}

// ownFolder makes this child's folder. It is empty without envData.
func ownFolder() string {
	if os.Getenv(envData) == "" {
		return ""
	}
	folder, err := os.MkdirTemp(os.Getenv(envData), "")
	must(err)
	return folder
}

type bareFile struct{ file *os.File }

func startFile([]string, *counter) member {
	file, err := os.Create(filepath.Join(ownFolder(), "log"))
	must(err)
	return bareFile{file}
}

func (f bareFile) addr() string { return "file" }
func (f bareFile) flush()       {}

func (f bareFile) publish(message []byte) {
	_, err := f.file.Write(message)
	must(errors.Join(err, f.file.Sync()))
}

// startCluster starts JetStream's servers. The first makes the stream, and leads it.
func startCluster(b *testing.B, env ...string) []*process {
	var routes []string
	var reserved []net.Listener
	for range replicas {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		routes = append(routes, l.Addr().String())
		reserved = append(reserved, l)
	}
	env = append(env, envData+"="+b.TempDir())
	servers := make([]*process, replicas)
	for i := replicas - 1; i >= 0; i-- {
		_ = reserved[i].Close() // nothing was accepted
		servers[i] = startProcess(b, "jetstream", append([]string{routes[i]}, routes...), env)
	}
	return servers
}

// streamServer is a server of JetStream. The first has a client inside.
type streamServer struct{ js jetstream.JetStream }

// startStreamServer takes its own route, and then all.
func startStreamServer(routes []string, _ *counter) member {
	own, err := net.ResolveTCPAddr("tcp", routes[0])
	must(err)
	name := fmt.Sprint("server-", own.Port)
	s, err := server.NewServer(&server.Options{
		ServerName: name, Host: "127.0.0.1", Port: -1, NoSigs: true,
		JetStream: true, StoreDir: ownFolder(), SyncAlways: os.Getenv(envSync) != "",
		Cluster: server.ClusterOpts{Name: "bench", Host: "127.0.0.1", Port: own.Port},
		Routes:  server.RoutesFromStr("nats://" + strings.Join(routes[1:], ",nats://")),
	})
	must(err)
	s.Start()
	if !s.ReadyForConnections(time.Minute) {
		must(errors.New("the server does not start"))
	}
	if routes[0] != routes[1] {
		return streamServer{}
	}
	conn, err := nats.Connect("", nats.InProcessServer(s))
	must(err)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(roundFor))
	must(err)
	for end := time.Now().Add(roundFor); ; time.Sleep(200 * time.Millisecond) {
		if err = leadStream(js, name); err == nil {
			return streamServer{js}
		}
		if time.Now().After(end) {
			must(err)
		}
	}
}

// leadStream makes the stream, and succeeds if the server of that name leads it. That spares each message a hop.
func leadStream(js jetstream.JetStream, name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	stream, err := js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{Name: "BENCH", Subjects: []string{"bench"}, Replicas: replicas})
	if err != nil {
		return err
	}
	if cluster := stream.CachedInfo().Cluster; cluster != nil && cluster.Leader == name {
		return nil
	}
	preferred := fmt.Appendf(nil, `{"placement": {"preferred": %q}}`, name)
	_, err = js.Conn().RequestWithContext(ctx, "$JS.API.STREAM.LEADER.STEPDOWN.BENCH", preferred)
	return errors.Join(errors.New("another server leads the stream"), err)
}

func (s streamServer) addr() string { return "server" }
func (s streamServer) flush()       {}

func (s streamServer) publish(message []byte) {
	_, err := s.js.Publish(context.Background(), "bench", message)
	must(err)
}
