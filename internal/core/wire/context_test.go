package wire

import "testing"

func TestTraceparentOfALaterVersion(t *testing.T) {
	const fields = "-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	for _, later := range []string{"01" + fields, "cc" + fields + "-what-comes-next"} {
		got, err := ParseContext(later)
		if err != nil || got.String() != "00"+fields {
			t.Errorf("%s is read as %v (%v)", later, got, err)
		}
	}
	for _, bad := range []string{"00" + fields + "-more", "01" + fields + "0", "ff" + fields, "0G" + fields, "CC" + fields, "01" + fields[:50]} {
		got, err := ParseContext(bad)
		if err == nil {
			t.Errorf("%s is taken for %v", bad, got)
		}
	}
}
