package gate

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/lineage"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/convert"
)

const (
	// SiteTopics is the prefix of the internal topics that store the names of this site (this mesh of peers).
	// Each name is a retained message on SiteTopics + NAME.
	SiteTopics = convert.OwnLevel + "/site/"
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

// All returns the names, sorted. It returns nil until a bridge first needs them.
func (n *siteNames) All() []string {
	if names := n.sorted.Load(); names != nil {
		return *names
	}
	return nil
}

// ReadSiteNames updates the cached names from the changes in the table.
func (s *Gate) ReadSiteNames() {
	s.OnLoop(func(time.Time) {
		names := slices.Clone(s.Site.All())
		for _, v := range s.Table.Since(s.Site.revision) {
			name, isName := strings.CutPrefix(v.Topic, SiteTopics)
			if !isName || !IsSiteName(name) {
				continue
			}
			names = slices.DeleteFunc(names, func(other string) bool { return other == name })
			if !v.Deleted() {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		s.Site.sorted.Store(&names)
		s.Site.revision = s.Table.Revision()
	})
}

// FollowSiteNames reloads this site's names, unless no bridge has needed them yet.
// It runs on each tick, because a site gains names when two parts of a mesh merge.
func (s *Gate) FollowSiteNames() {
	if s.Site.sorted.Load() != nil {
		s.ReadSiteNames()
	}
}

// IsSiteName reports whether name has the form of a site's name.
func IsSiteName(name string) bool {
	return len(name) == siteNameLen && !strings.ContainsAny(name, " ,")
}

// SiteName returns the name that this site adds to outgoing messages. If the site has no name yet, SiteName creates one.
func (s *Gate) SiteName(ctx context.Context, log *slog.Logger) (string, error) {
	_, _ = s.Node.Values(ctx, convert.OwnLevel) // Wait for the table to load. If it is incomplete, the only harm is that the site gets a second name.
	s.Site.naming.Lock()
	defer s.Site.naming.Unlock()
	s.ReadSiteNames()
	if names := s.Site.All(); len(names) > 0 {
		return names[0], nil
	}
	name := rand.Text()[:siteNameLen]
	if _, err := s.Post(ctx, s.RecordOf(SiteTopics+name, []byte("1"))); err != nil {
		return "", fmt.Errorf("give this site a name: %w", err)
	}
	// A slow or failing disk must not stop the bridge.
	if err := s.SyncRecords(ctx); err != nil && ctx.Err() == nil {
		log.Warn("bridge: this site's new name is not on disk yet, so after a power cut other sites may not recognize it; check the disk", "err", err)
	}
	s.ReadSiteNames()
	return name, nil
}

// BridgeTopics is the prefix of the internal topics where a bridge stores the filters that it has subscribed to, one per line.
// All peers of this site see that record. If it exists and CONNACK reports no session, the remote broker has lost the session.
// The record also tells the bridge which filters of an earlier configuration it must unsubscribe from.
const BridgeTopics = convert.OwnLevel + "/bridge/"

// MaxAliases limits the additional site names in CONNECT. A site gains names when parts of its mesh merge.
// With more names than this, the remote peer may once mistake the site for a different one.
const MaxAliases = 64

// OwnSiteRefusal begins the Reason String in CONNACK when a bridge connects to a peer of its own site.
// That refusal has a general reason code, after which a bridge would normally retry without its user properties.
// The bridge recognizes this text and does not retry. Other releases rely on the text, so it must never change.
const OwnSiteRefusal = "the bridge is of this very site"

// Introduction returns the user properties for CONNECT that identify a bridge to a hearsay peer.
// They carry the names of the bridge's site, starting with here, and the lineage of its data folder.
func Introduction(here string, aliases []string, runs lineage.Lineage) packet.Properties {
	list := packet.Properties{convert.UserProperty(convert.SiteProperty, here), convert.UserProperty(convert.RepairsProperty, "1")}
	list = append(list, convert.UserProperty(convert.RepliesProperty, "1"))
	for _, name := range aliases[:min(len(aliases), MaxAliases)] {
		list = append(list, convert.UserProperty(convert.SiteProperty, name))
	}
	if runs.Folder != "" {
		list = append(list, convert.UserProperty(convert.LineageProperty, runs.String()))
	}
	return list
}
