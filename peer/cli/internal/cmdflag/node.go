package cmdflag

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"hearsay/internal/core/wire"
	"hearsay/peer/keys"
	"hearsay/peer/node"
)

// CheckName rejects a name that the wire protocol cannot carry, and suggests a valid one. An empty name selects the default.
func CheckName(name string) error {
	err := wire.CheckName(name)
	if name == "" || err == nil {
		return nil
	}
	return Error("name", fmt.Errorf("%q: %w; %q would do", name, err, asciiName(name)))
}

// latinLetters transliterates the Latin letters that do not decompose into an ASCII letter and an accent.
var latinLetters = strings.NewReplacer("ß", "ss", "æ", "ae", "Æ", "Ae", "œ", "oe", "Œ", "Oe", "ø", "o", "Ø", "O", "ł", "l", "Ł", "L", "ı", "i")

// asciiName is a valid name that resembles the given one.
func asciiName(name string) string {
	dropAccent := func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}
	plain := strings.Map(dropAccent, norm.NFKD.String(latinLetters.Replace(name)))
	words := strings.FieldsFunc(plain, func(r rune) bool { return r <= ' ' || r > '~' })
	return wire.SanitizeName(strings.Join(words, "-"))
}

// SetGroup sets the multicast group, or switches multicast off.
func SetGroup(cfg *node.Config, group string) (err error) {
	if group == "none" {
		cfg.NoMulticast = true
		return nil
	}
	if cfg.Group, err = netip.ParseAddrPort(group); err != nil {
		return Error("group", fmt.Errorf("%q is not an address such as 239.255.77.77:49152, nor none", group))
	}
	return nil
}

// flagOf tells which flag sets a field of node.Config.
var flagOf = map[string]string{
	"Name": "name", "Listen": "listen", "Advertise": "advertise", "Group": "group", "Interfaces": "interface", "Join": "join",
	"Links": "links", "Serve": "serve", "Retain": "retain", "RetainBytes": "retain-bytes", "Data": "data",
	"TransientTopics": "transient-topics", "Copies": "copies", "SyncEvery": "sync-every", "ValueBytes": "value-bytes",
}

// NodeError turns an error in a node's configuration into one that names the flag.
func NodeError(err error) error {
	if ce, ok := errors.AsType[*node.ConfigError](err); ok {
		return Error(flagOf[ce.Field], ce.Err)
	}
	return err
}

// OpenKeys opens the key file that --key-file names. Without the flag there are no keys.
func OpenKeys(path *string) (*keys.Ring, error) {
	if path == nil {
		return nil, nil
	}
	ring, err := keys.Open(*path)
	if err != nil {
		return nil, Error("key-file", err)
	}
	return ring, nil
}
