package field_test

import "testing"

func TestDoctorNamesAFileSystemWithoutInodes(t *testing.T) {
	t.Parallel()
	here := newLAN(t).host("here", "10.9.0.1/24")
	here.sh("mkdir /run/few && mount -n -t tmpfs -o nr_inodes=2 tmpfs /run/few && touch /run/few/last")
	here.doctor("--group", "none", "--data", "/run/few/data").problems("bad-path").says("bad-path", "no free inode")
	here.sh("mkdir /run/unlimited && mount -n -t tmpfs -o nr_inodes=0 tmpfs /run/unlimited")
	here.doctor("--group", "none", "--data", "/run/unlimited/data").problems()
}

func TestDoctorsRemedyForLinkLocalAddressesWorks(t *testing.T) {
	t.Parallel()
	const group = "[ff12::4d4d]:49152"
	lan := newLAN(t)
	here := lan.host("here", "fe80::1/64")
	there := lan.host("there", "fe80::2/64")
	here.doctor().says("no-interface", "only link-local").says("no-interface", group)
	here.doctor("--group", group).says("no-interface", "only link-local").says("no-interface", "ip address add fd00:4d4d::1/64")

	here.sh("ip address add fd00:4d4d::1/64 dev eth0 nodad")
	there.sh("ip address add fd00:4d4d::2/64 dev eth0 nodad")
	exchange(here.peer("here", "--group", group), there.peer("there", "--group", group))
}
