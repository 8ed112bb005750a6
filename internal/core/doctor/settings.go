package doctor

import (
	"cmp"
	"strings"
)

// Settings describes the file from which the doctor read its environment variables.
type Settings struct {
	File    string // empty if there is none
	Service bool   // File belongs to the system service, which runs as its own user

	// The following fields say why the service's file was not read.
	OwnFlag string // a flag that was given, and that shows that the user means a different peer
	Err     string

	Closed []string // what the service uses but this user may not access
	Doubts []string // one sentence for each setting that is probably a mistake
}

func (v *view) settings() (found []Finding) {
	s := &v.Settings
	switch {
	case s.OwnFlag != "":
		found = append(found, good("not those of the service, since --%s is set; to check the service, add --env-file %s", s.OwnFlag, shellWord(s.File)))
	case s.Err != "":
		found = append(found, warning(NotChecked, "the settings of the service are not known: %s", s.Err).withRemedy("run the doctor with sudo"))
	case s.Service:
		found = append(found, good("those of the service, from %s", s.File))
	case s.File != "":
		found = append(found, good("from %s", s.File))
	}
	if len(s.Closed) > 0 {
		found = append(found, warning(NotChecked, "this user may not look at what the service uses: %s", list(s.Closed)).withRemedy("run the doctor with sudo"))
	}
	for _, sentence := range s.Doubts {
		text, remedy, _ := strings.Cut(strings.TrimPrefix(sentence, "warning: "), "; ")
		found = append(found, warning(DoubtfulSetting, "%s", text).withRemedy("%s", cmp.Or(remedy, "correct them")))
	}
	return found
}

// access reports why a peer would refuse to run open. Each error has its remedy after a semicolon.
func (v *view) access() (found []Finding) {
	for _, refusal := range v.OpenUnasked {
		text, remedy, _ := strings.Cut(refusal, "; ")
		found = append(found, problem(OpenUnasked, "a peer does not start with these settings: %s", text).withRemedy("%s", remedy))
	}
	return found
}

// plainCharacters need no quotes in a shell.
const plainCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./@%+=:,-"

// shellWord quotes a path for a shell command that the user can paste.
func shellWord(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	if path != "" && strings.Trim(path, plainCharacters) == "" {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}
