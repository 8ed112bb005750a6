package mqtt

import (
	"fmt"
	"slices"
	"time"

	"hearsay/peer/internal/format/access"
	"hearsay/peer/node"
)

const (
	// warnEvery is how often a server looks for new warnings, such as a certificate that has just expired.
	warnEvery = time.Minute
	// warnBefore is how long before a certificate expires the server starts to warn.
	warnBefore = 7 * 24 * time.Hour
)

// Warnings returns likely mistakes in the certificate, password and ACL files that would not stop Start.
// It returns nil if a file cannot be loaded. Use Check to get that error.
func (c *Config) Warnings() []node.Warning {
	f, err := openFiles(c)
	if err != nil {
		return nil
	}
	return append(f.certificateWarnings(time.Now()), f.accessWarnings()...)
}

func (f *files) certificateWarnings(now time.Time) []node.Warning {
	pair := f.certificate.Load()
	if pair == nil || pair.Leaf == nil {
		return nil
	}
	w := node.Warning{Cause: "mqtt-certificate", Remedy: "renew it, or correct this machine's clock; a running peer reads the file again"}
	end := pair.Leaf.NotAfter.UTC().Format(time.RFC3339)
	switch {
	case now.After(pair.Leaf.NotAfter):
		w.Text = fmt.Sprintf("the certificate for MQTT expired at %s, so clients refuse it", end)
	case now.Before(pair.Leaf.NotBefore):
		w.Text = fmt.Sprintf("the certificate for MQTT is not valid before %s, so clients refuse it", pair.Leaf.NotBefore.UTC().Format(time.RFC3339))
	case now.Add(warnBefore).After(pair.Leaf.NotAfter):
		w.Text = "the certificate for MQTT expires at " + end
	default:
		return nil
	}
	return []node.Warning{w}
}

func (f *files) accessWarnings() (list []node.Warning) {
	if passwords := f.passwords.Load(); passwords != nil {
		list = doubtWarnings("password file", passwords.Doubts)
	}
	if acl := f.acl.Load(); acl != nil {
		list = append(list, doubtWarnings("ACL", acl.Doubts)...)
	}
	return append(list, f.userWarnings()...)
}

// doubtWarnings returns a warning that names the first suspicious line of a file, and says how many such lines there are.
func doubtWarnings(file string, doubts []access.Doubt) []node.Warning {
	if len(doubts) == 0 {
		return nil
	}
	text := fmt.Sprintf("line %d of the %s does not mean what it seems to: %s", doubts[0].Line, file, doubts[0].Text)
	if len(doubts) > 1 {
		text += fmt.Sprintf(" (the first of %d such lines)", len(doubts))
	}
	return []node.Warning{{Cause: "mqtt-users", Text: text, Remedy: doubts[0].Remedy}}
}

func (f *files) userWarnings() []node.Warning {
	acl := f.acl.Load()
	if acl == nil {
		return nil
	}
	users := acl.Users()
	passwords := f.passwords.Load()
	w := node.Warning{Cause: "mqtt-users"}
	if passwords != nil {
		users = slices.DeleteFunc(users, func(user string) bool { return passwords.Hash(user) != "" })
	}
	switch {
	case len(users) == 0:
		return nil
	case passwords == nil:
		w.Text = fmt.Sprintf("the ACL has rules for users, such as %.64q, but without a password file all MQTT clients are anonymous", users[0])
		w.Remedy = "give a password file (--mqtt-passwords)"
	default:
		w.Text = fmt.Sprintf("the ACL has rules for users who are not in the password file (%d, such as %.64q)", len(users), users[0])
		w.Remedy = "correct the name, or add the user with `hearsay passwd`"
	}
	return []node.Warning{w}
}

// logWarnings logs the warnings about files that are new since the last call.
func (s *Server) logWarnings() {
	f := s.files
	f.warning.Lock()
	defer f.warning.Unlock()
	present := append(f.certificateWarnings(time.Now()), f.accessWarnings()...)
	for _, w := range present {
		if !slices.Contains(f.warned, w) {
			s.log.Warn("MQTT: "+w.Text+": "+w.Remedy, "cause", w.Cause)
		}
	}
	f.warned = present
}
