package mqtt

import (
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/mqtt/internal/mqtttest"
)

func TestTheServerReadsItsFilesAsTheyAreSaved(t *testing.T) {
	users, err := access.SetPassword("", "jürgen", "secret")
	if err != nil {
		t.Fatal(err)
	}
	cert, key := mqtttest.SelfSigned(t, "peer")
	certs := testkit.SavedFiles(t, testkit.FileText(t, cert))
	keys := testkit.SavedFiles(t, testkit.FileText(t, key))
	acls := testkit.SavedFiles(t, "user jürgen\ntopic deny büro\ntopic #\n")
	for form, passwords := range testkit.SavedFiles(t, users) {
		f, err := openFiles(&Config{Passwords: passwords, ACL: acls[form], Cert: certs[form], Key: keys[form]})
		if err != nil {
			t.Fatalf("%s: %v", form, err)
		}
		if !f.passwords.Load().Check("jürgen", "secret") {
			t.Errorf("%s: the user is locked out", form)
		}
		if rules := f.acl.Load().For("jürgen", "c"); rules.Allow(access.Read, "büro") || !rules.Allow(access.Read, "hall") {
			t.Errorf("%s: the rules are misread", form)
		}
	}
}
