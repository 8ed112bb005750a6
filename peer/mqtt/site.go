package mqtt

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// siteTopics begins the hidden values whose last levels are the names of this site.
	siteTopics = ownLevel + "/site/"
	// siteNameLen characters of 5 bits each tell thousands of sites apart. Each message carries them.
	siteNameLen = 8
)

// siteNames follows the names of this site in the table of values.
type siteNames struct {
	sorted   atomic.Pointer[[]string] // nil until a bridge has needed them
	naming   sync.Mutex               // keeps bridges that connect at once from making a name each
	revision uint64                   // of the table, up to which it has looked; the loop's
}

func (n *siteNames) all() []string {
	if names := n.sorted.Load(); names != nil {
		return *names
	}
	return nil
}

// readSiteNames takes what has changed in the table.
func (s *gate) readSiteNames() {
	s.onLoop(func(time.Time) {
		names := slices.Clone(s.site.all())
		for _, v := range s.table.Since(s.site.revision) {
			name, isName := strings.CutPrefix(v.Topic, siteTopics)
			if !isName || !isSiteName(name) {
				continue
			}
			names = slices.DeleteFunc(names, func(other string) bool { return other == name })
			if !v.Deleted() {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		s.site.sorted.Store(&names)
		s.site.revision = s.table.Revision()
	})
}

// followSiteNames learns those of another part of the mesh after a merge. It is called each tick.
func (s *gate) followSiteNames() {
	if s.site.sorted.Load() != nil {
		s.readSiteNames()
	}
}

func isSiteName(name string) bool {
	return len(name) == siteNameLen && !strings.ContainsAny(name, " ,")
}

// siteName returns the name under which messages leave this site. The first bridge makes one.
func (s *gate) siteName(ctx context.Context) (string, error) {
	_, _ = s.node.Values(ctx, ownLevel) // it waits for the table. One that is incomplete costs only a second name
	s.site.naming.Lock()
	defer s.site.naming.Unlock()
	s.readSiteNames()
	if names := s.site.all(); len(names) > 0 {
		return names[0], nil
	}
	name := rand.Text()[:siteNameLen]
	if _, err := s.post(ctx, s.recordOf(siteTopics+name, []byte("1"))); err != nil {
		return "", fmt.Errorf("give this site a name: %w", err)
	}
	s.readSiteNames()
	return name, nil
}
