package settings

import (
	"cmp"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/lazy"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/internal/shell/disk"
)

// programPrefix is a wrong prefix for settings that users may guess from the program's name, as in
// HEARSAY_DATA. The correct prefix is PEER_.
const programPrefix = "HEARSAY_"

// handlerVariables are some of the variables that `listen --exec` sets for its command. If one is
// set, this process runs under --exec, and the HEARSAY_ variables in its environment are not
// misspelled settings.
var handlerVariables = []string{programPrefix + "ID", programPrefix + "GAP", programPrefix + "MISSED"}

// kindSuffix matches a suffix that users may wrongly add to a variable's name, as in PEER_DATA_DIR
// for PEER_DATA.
var kindSuffix = lazy.Regexp(`_?(DIR|DIRECTORY|FOLDER|PATH|FILE|ADDR|ADDRESS)$`)

// synonyms maps the setting names of similar programs to our flags. For example, PEER_SEEDS
// probably means --join.
var synonyms = map[string]string{
	"RETENTION": "retain", "RETENTION_BYTES": "retain-bytes", "RETAIN_SIZE": "retain-bytes", "MAX_BYTES": "retain-bytes", "MAX_AGE": "retain",
	"SEEDS": "join", "PEERS": "join", "STORE": "data", "STORAGE": "data", "STATE_DIR": "data", "KEY": "key-file", "MESH_KEY": "key-file",
}

// UnusedVariables returns a warning for each environment variable that looks like a setting of this
// program but has no effect, such as HEARSAY_DATA for PEER_DATA. The grammar may have only one command.
func (s *Loaded) UnusedVariables(parsed *kong.Application) (sentences []string) {
	for _, found := range s.slips(parsed) {
		sentences = append(sentences, found.sentence)
	}
	slices.Sort(sentences)
	return sentences
}

func (s *Loaded) slips(parsed *kong.Application) []slip {
	inHandler := slices.ContainsFunc(handlerVariables, func(name string) bool { return os.Getenv(name) != "" })
	used := slices.Concat(otherVariables, variablesOf(parsed.Node))
	doubtful := slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		_, ours := settingWord(name, inHandler)
		return slices.Contains(used, name) || !ours && !slices.Contains(s.names, name)
	})
	if len(doubtful) == 0 {
		return nil
	}
	app := s.wholeGrammar() // A variable may be meant for another command.
	slips := mistypedVariables(app, doubtful)
	known := slices.Concat(otherVariables, variablesOf(app.Node))
	for _, entry := range doubtful {
		name, value, _ := strings.Cut(entry, "=")
		word, ours := settingWord(name, inHandler)
		inFile := slices.Contains(s.names, name)
		isKnown := slices.Contains(known, strings.ToUpper(name))
		if inFile && !ours {
			if meant, found := withPrefix(word, known); found && os.Getenv(meant) != value {
				slips = append(slips, slip{name, meant, fmt.Sprintf("the variable %q in %s is not a setting; did you mean %s?", name, s.File, meant)})
			}
		}
		if !ours || isKnown || len(mistypedVariables(app, []string{entry})) > 0 {
			continue
		}
		switch meant, found := meantVariable(word, known); {
		// Do not warn if the correct variable has the same value. A wrapper script has then
		// probably copied it.
		case found && os.Getenv(meant) != value:
			slips = append(slips, unknownVariable(name, meant))
		case !found && inFile: // a variable in our own settings file is not meant for another program
			slips = append(slips, slip{name: name, sentence: fmt.Sprintf("the variable %q in %s is unknown, and is ignored", name, s.File)})
		}
	}
	return slips
}

// settingWord returns a variable's name in capitals and without its prefix. It reports whether that
// prefix makes the variable look like a setting of this program.
func settingWord(name string, inHandler bool) (word string, ours bool) {
	word, ours = strings.CutPrefix(strings.ToUpper(name), variablePrefix)
	if !ours && !inHandler {
		word, ours = strings.CutPrefix(word, programPrefix)
	}
	return word, ours
}

// withPrefix returns the setting that name would be with the prefix PEER_, such as PEER_DATA for
// DATA. It allows no typos, because a settings file may also have variables for --exec commands:
// DATE is not meant as PEER_DATA.
func withPrefix(name string, known []string) (meant string, found bool) {
	for _, word := range []string{name, kindSuffix().ReplaceAllString(name, "")} {
		if meant := cmdflag.EnvOf(cmp.Or(synonyms[word], word)); slices.Contains(known, meant) && meant != cmdflag.EnvOf("lab") {
			return meant, true
		}
	}
	return "", false
}

// meantVariable returns the known variable that the user probably meant. The argument word is the name without its prefix.
func meantVariable(word string, known []string) (meant string, found bool) {
	for _, w := range []string{word, kindSuffix().ReplaceAllString(word, "")} {
		if flag, found := synonyms[w]; found {
			return cmdflag.EnvOf(flag), true
		}
		// Never suggest PEER_LAB. The lab (the test harness) sets variables with similar names for
		// its child processes, and those are not typos.
		if meant, found := closest(variablePrefix+w, known, variablePrefix); found && meant != cmdflag.EnvOf("lab") {
			return meant, true
		}
	}
	return "", false
}

// Doubts returns a warning for each setting that is in effect but probably unintended.
func (s *Loaded) Doubts(k *kong.Context) []string {
	sentences := slices.Concat(s.mistakes, s.Unexpanded(k))
	for _, flag := range k.Flags() {
		value := reflect.Indirect(flag.Target)
		if !slices.Contains(pathPlaceholders, flag.PlaceHolder) || value.Kind() != reflect.String {
			continue
		}
		what := fmt.Sprintf("the path %q", value.String())
		if flag.PlaceHolder == "FILE" && flag.Name != "resume" {
			what = "a path" // By mistake, the value may be the key or the password itself.
		}
		if doubt := pathDoubt(flag.Name, value.String()); doubt != "" {
			sentences = append(sentences, fmt.Sprintf("warning: --%s is %s, %s", flag.Name, what, doubt))
		}
	}
	return sentences
}

var (
	pathComment  = lazy.Regexp(`\s#`)
	pathVariable = lazy.Regexp(`^\$\{?[A-Za-z_]|/\$\{?[A-Za-z_]`)
	switchWords  = []string{"none", "off", "no", "false", "0", "null", "on", "yes", "true", "1"}
)

// pathDoubt returns a warning if path has leftovers from an environment file, such as quotes or a
// trailing comment. Programs parse such files differently: Docker's --env-file keeps quotes and
// comments, systemd keeps comments, and a shell keeps carriage returns.
func pathDoubt(flag, path string) string {
	switch {
	case path == "":
		return ""
	case strings.ContainsAny(path, "\r\n"):
		return "with a line end in its name; save the file that sets it with Unix line ends"
	case pathComment().MatchString(path):
		return "with a comment in its name; give the comment a line of its own"
	case strings.ContainsAny(path[:1]+path[len(path)-1:], `"'`):
		return "with quotes in its name; remove them where it is set"
	case strings.TrimSpace(path) != path:
		return "with a space at one end; remove that where it is set"
	case pathVariable().MatchString(path):
		return "with a variable that nothing has expanded; write the path in full"
	case flag == "data" && path == "none":
		return "a data folder that exists already; write ./none if that is meant, or leave --data out to save nothing"
	case flag == "data" && slices.Contains(switchWords, strings.ToLower(path)):
		return fmt.Sprintf("a folder of that name; write ./%s if that is meant, or --data none to save nothing", path)
	}
	return ""
}

// NoData reports whether --data disables the data folder. An earlier release treated "none" as a folder name, so an existing
// data folder with that name is still used.
func NoData(path string) bool { return path == "none" && !disk.IsDataFolder(path) }
