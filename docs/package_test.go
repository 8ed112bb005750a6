package docs

import (
	"path"
	"slices"
	"strings"
	"testing"
)

func TestThePackageHasTheFilesThatItsManualTellsTheOperatorToUse(t *testing.T) {
	sources := matches(`src: ([^,]+), dst: /usr/share/doc/`, read(t, "peer/deploy/package/nfpm.yaml"))
	for _, page := range []string{"operations", "alerts", "tracing", "reference/install", "reference/readers"} {
		page = "docs/" + page + ".md"
		for _, link := range matches(`\]\(([^):#]+\.(?:yaml|json|sh|py|Dockerfile))\)`, read(t, page)) {
			file := path.Join(path.Dir(page), link)
			includes := func(source string) bool {
				matched, _ := path.Match(source, file)
				return matched || strings.HasPrefix(file, source+"/")
			}
			if !slices.ContainsFunc(sources, includes) {
				t.Errorf("%s links to %s, which the package lacks", page, file)
			}
		}
	}
}

// Without that order, the peer stops at a reboot while a reader still drains.
func TestTheUnitsOfTheGuidesStopBeforeThePeer(t *testing.T) {
	for _, guide := range []string{"dashboard", "events", "hook", "settings", "workers"} {
		text := read(t, "docs/guides/"+guide+".md")
		if strings.Count(text, "\n[Service]\n") != strings.Count(text, "\nAfter=hearsay.service\n") {
			t.Errorf("a unit of the guide %q lacks After=hearsay.service", guide)
		}
	}
}
