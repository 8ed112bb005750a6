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
	// siteTopics is the prefix of the internal topics that store the names of this site (this mesh of peers).
	// Each name is a retained message on siteTopics + NAME.
	siteTopics = ownLevel + "/site/"
	// siteNameLen is the length of a site name. At 5 bits per character, it is enough for thousands of sites. Names are short because
	// every bridged message carries them.
	siteNameLen = 8
)

// siteNames caches the random names by which bridges identify this site (this mesh of peers).
// A site has several names if parts of it were named separately and then merged.
type siteNames struct {
	sorted   atomic.Pointer[[]string] // the names; nil until a bridge first needs them
	naming   sync.Mutex               // prevents bridges that connect concurrently from each creating a name
	revision uint64                   // the table revision up to which the names are current; only the node's loop accesses it
}

func (n *siteNames) all() []string {
	if names := n.sorted.Load(); names != nil {
		return *names
	}
	return nil
}

// readSiteNames updates the cached names from the changes in the table.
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

// followSiteNames reloads this site's names, unless no bridge has needed them yet.
// It runs on each tick, because a site gains names when two parts of a mesh merge.
func (s *gate) followSiteNames() {
	if s.site.sorted.Load() != nil {
		s.readSiteNames()
	}
}

func isSiteName(name string) bool {
	return len(name) == siteNameLen && !strings.ContainsAny(name, " ,")
}

// siteName returns the name that this site adds to outgoing messages. If the site has no name yet, siteName creates one.
func (s *gate) siteName(ctx context.Context) (string, error) {
	_, _ = s.node.Values(ctx, ownLevel) // Wait for the table to load. If it is incomplete, the only harm is that the site gets a second name.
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
