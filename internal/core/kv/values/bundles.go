package values

import (
	"fmt"
	"strings"
)

// Peers store the dictionary that compresses readers' positions as values (package bundle). Like the roster's records, these
// values do not count toward the users' limits or the statistics.

const (
	// BundleTopics is the topic prefix of the bundles.
	BundleTopics = "$hearsay/marks/"
	// MaxBundles is how many bundles a peer allows: three times as many as a full table of origins leads to. At the limit, a
	// peer writes a bundle only if it can delete another one.
	MaxBundles = 4096
	// maxBundleText is the maximum size of a bundle. A larger value under BundleTopics counts as an ordinary value.
	maxBundleText = 2048
)

func isBundle(topic string, text int) bool {
	return strings.HasPrefix(topic, BundleTopics) && text <= maxBundleText
}

// IsBundle reports whether v is a bundle, or the deletion of one.
func (v *Value) IsBundle() bool { return isBundle(v.Topic, len(v.Text)) }

// isExempt reports whether v is one of the peers' own records, which are counted separately from the users' values.
func (v *Value) isExempt() bool { return v.isRoster() || v.IsBundle() }

// exempt counts the values for which isExempt is true.
func (t *Table) exempt() tally {
	r, b := &t.roster, &t.bundles
	return tally{count: r.count + b.count, deletions: r.deletions + b.deletions, bytes: r.bytes + b.bytes}
}

// BundleRevision returns a number that increases whenever a bundle enters or leaves the table.
func (t *Table) BundleRevision() uint64 { return t.bundles.changes }

func (t *Table) checkBundleRoom() error {
	if t.bundles.count < MaxBundles {
		return nil
	}
	return fmt.Errorf("%w: it has %d bundles of marks", ErrFull, MaxBundles)
}
