package node

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"
)

// go doc does not follow an alias, so its comment has to list the fields and methods.
func TestTheCommentOfAnAliasListsItsMembers(t *testing.T) {
	for _, alias := range []struct {
		file, name string
		of         reflect.Type
	}{
		{"subscribe.go", "Message", reflect.TypeFor[Message]()},
		{"send.go", "Header", reflect.TypeFor[Header]()},
		{"presence.go", "Token", reflect.TypeFor[Token]()},
		{"presence.go", "PresenceChange", reflect.TypeFor[PresenceChange]()},
	} {
		source, err := os.ReadFile(alias.file)
		if err != nil {
			t.Fatal(err)
		}
		comment := regexp.MustCompile(`(//.*\n)+type ` + alias.name + ` =`).FindString(string(source))
		var listed, members []string
		for _, line := range regexp.MustCompile(`//\t(\w+)`).FindAllStringSubmatch(comment, -1) {
			listed = append(listed, line[1])
		}
		for field := range alias.of.Fields() {
			if field.IsExported() {
				members = append(members, field.Name)
			}
		}
		for method := range reflect.PointerTo(alias.of).Methods() {
			members = append(members, method.Name)
		}
		slices.Sort(listed)
		slices.Sort(members)
		if !slices.Equal(listed, members) {
			t.Errorf("the comment of %s lists %q, and the type has %q", alias.name, listed, members)
		}
	}
}
