package secrets_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"
	"github.com/stretchr/testify/require"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

var (
	// madeByManual are the files with secrets that the manual's commands make.
	madeByManual = []string{"mesh.key", "secret/mesh.key", "hq.key", "shop7.password", "passwords", ".env"}
	// workFolders are where a user may run those commands, or where a build takes files from.
	workFolders = []string{
		".", "peer", "peer/deploy", "peer/deploy/package", "docs", "docs/examples", "docs/examples/traced", "docs/pictures",
		"lab/scenarios", "lab/scenarios/sim", "lab/internal/view/web/static", "lab/internal/view/web/static/js",
	}
	// ownSettings look like the project's files, and lie in the folders whose files a package names.
	ownSettings = []string{"peer/deploy/secret.yaml", "docs/examples/mine.sh", "peer/deploy/package/completion.mine"}
	// lookalikes can be told from the project's files only by git.
	lookalikes = []string{"docs/my.notes.md", "docs/pictures/mine.png", "lab/scenarios/mine.yaml", "lab/internal/view/web/static/js/mine.js"}
)

// stubs stand in for the slow tools. Each writes the content of all files that the real one would take.
var stubs = map[string]string{
	"nfpm": `config=$3; target=$7
sed -n 's/.*src: \([^$,]*\), dst.*/\1/p' "$config" | while read -r files; do find $files -type f -exec cat {} + || exit; done >"$target/hearsay.$5"`,
	"go": `[ "$1" = build ] || exec "$REAL_GO" "$@"
while [ "$1" != -o ]; do shift; done
mkdir -p "$(dirname "$2")"
"$REAL_GO" list -deps -f '{{if and .Module .Module.Main}}{{range .EmbedFiles}}{{$.Dir}}/{{.}} {{end}}{{end}}' "$3" | xargs cat /dev/null >"$2"`,
}

// Only the nightly tier compiles the programs and runs nfpm.
func TestPackagesTakeNoPrivateFiles(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	testkit.NeedTool(t, "make", "make")
	t.Parallel()
	for name, withGit := range map[string]bool{"a checkout": true, "a source archive": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source := copySource(t)
			if withGit {
				mustRun(t, source, "git", "init", "--quiet")
				mustRun(t, source, "git", "add", "--intent-to-add", ".")
				plant(t, source, lookalikes)
			}
			plant(t, source, slices.Concat(inWorkFolders(), ownSettings))
			s := newSearch(t)
			made := makeDist(t, source)
			for file, content := range made {
				s.in(packages, file, content)
			}
			require.True(t, strings.Contains(made["package"], "peer keygen > peer/deploy/mesh.key"), "the package lacks swarm.yaml")
			require.True(t, strings.Contains(made["archive"], "Apache License"), "the archive lacks the licence")
		})
	}
}

// makeDist returns the content of all files in the Debian package, and in the archive.
func makeDist(t *testing.T, source string) map[string]string {
	command := []string{"make", "--silent", "dist", "PLATFORMS=linux/" + strings.TrimSpace(mustRun(t, source, "go", "env", "GOARCH"))}
	unpack := "cat dist/*.deb"
	if nightly.On() {
		testkit.NeedTool(t, "dpkg-deb", "dpkg")
		unpack = "dpkg-deb --fsys-tarfile dist/*.deb"
	} else {
		tools := t.TempDir()
		for name, script := range stubs {
			writeFile(t, tools, name, "#!/bin/sh\n"+script+"\n")
		}
		writeFile(t, source, ".ci/tool", "#!/bin/sh\necho '"+tools+"'/$1\n")
		mustRun(t, tools, "chmod", "+x", "go", "nfpm")
		command = append([]string{"env", "REAL_GO=" + testkit.NeedTool(t, "go", "golang"), "PATH=" + tools + ":" + os.Getenv("PATH")}, command...)
	}
	mustRun(t, source, command...)
	return map[string]string{
		"package": mustRun(t, source, "sh", "-c", unpack),
		"archive": mustRun(t, source, "sh", "-c", "gzip -dc dist/*.tar.gz"),
	}
}

func TestGitIgnoresTheSecretsThatTheManualMakes(t *testing.T) {
	nightly.Long(t)
	projectFiles(t)
	files := inWorkFolders()
	ignored := mustRun(t, repo, append([]string{"git", "check-ignore", "--no-index"}, files...)...)
	require.ElementsMatch(t, files, strings.Fields(ignored))
}

func TestThePackageNamesAllExamplesAndDeploymentFiles(t *testing.T) {
	nightly.Long(t)
	config, err := os.ReadFile(repo + "/peer/deploy/package/nfpm.yaml")
	require.NoError(t, err)
	for _, file := range projectFiles(t) {
		wanted := strings.HasPrefix(file, "docs/examples/") || filepath.Dir(file) == "peer/deploy" && filepath.Base(file) != ".dockerignore"
		if wanted && !strings.Contains(string(config), "src: "+file+",") {
			t.Errorf("nfpm.yaml does not name %s", file)
		}
	}
}

// An image has only the program that is compiled from its context, so this test checks the contexts.
func TestImagesTakeOnlyTheirSources(t *testing.T) {
	nightly.Long(t)
	inRoot := contextOf(t, ".")
	for _, file := range slices.Concat(inWorkFolders(), ownSettings) {
		require.False(t, inRoot(file), "the context of the images has %s", file)
	}
	require.False(t, contextOf(t, "peer/deploy")("mesh.key"), "the context of shell.Dockerfile has the key")

	const format = `{{if and .Module .Module.Main}}{{range .GoFiles}}{{$.ImportPath}}/{{.}} {{end}}{{range .EmbedFiles}}{{$.ImportPath}}/{{.}} {{end}}{{end}}`
	sources := mustRun(t, repo, "go", "list", "-deps", "-f", format, "./peer", "./lab", "./docs/examples/traced/...")
	for _, file := range append(strings.Fields(sources), "go.mod", "go.sum", ".ci/commit", ".git/HEAD", ".git/refs/heads/v1.2") {
		require.True(t, inRoot(strings.TrimPrefix(file, "hearsay/")), ".dockerignore must let %s in", file)
	}
}

// contextOf returns a function that reports whether Docker sends a file of the folder to the builder.
func contextOf(t *testing.T, folder string) func(file string) bool {
	text, err := os.ReadFile(filepath.Join(repo, folder, ".dockerignore"))
	require.NoError(t, err)
	patterns, err := ignorefile.ReadAll(strings.NewReader(string(text)))
	require.NoError(t, err)
	matcher, err := patternmatcher.New(patterns)
	require.NoError(t, err)
	return func(file string) bool {
		ignored, err := matcher.MatchesOrParentMatches(file)
		require.NoError(t, err)
		return !ignored
	}
}

func inWorkFolders() (files []string) {
	for _, folder := range workFolders {
		for _, file := range madeByManual {
			files = append(files, filepath.Join(folder, file))
		}
	}
	return files
}

// plant writes files that have all markers.
func plant(t *testing.T, source string, files []string) {
	text := strings.Join([]string{meshKey, privateKey, password, token, payload, header, topic, handlerSay}, "\n")
	for _, file := range files {
		writeFile(t, source, file, text)
	}
}

// projectFiles lists the files that git tracks.
func projectFiles(t *testing.T) []string {
	testkit.NeedTool(t, "git", "git")
	if _, err := os.Stat(repo + "/.git"); err != nil {
		testkit.Missing(t, testkit.History, err)
	}
	return strings.Split(strings.TrimSuffix(mustRun(t, repo, "git", "ls-files", "-z"), "\x00"), "\x00")
}

// copySource returns a copy of the project, as a source archive has it. For speed, it leaves out the tests.
func copySource(t *testing.T) string {
	source := t.TempDir()
	for _, file := range projectFiles(t) {
		isForTests := strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/")
		if isForTests && !strings.HasPrefix(file, "docs/examples/") {
			continue
		}
		info, err := os.Stat(filepath.Join(repo, file))
		if err != nil {
			require.ErrorIs(t, err, fs.ErrNotExist) // The file is deleted, and still tracked.
			continue
		}
		content, err := os.ReadFile(filepath.Join(repo, file))
		require.NoError(t, err)
		writeFile(t, source, file, string(content))
		require.NoError(t, os.Chmod(filepath.Join(source, file), info.Mode()))
	}
	return source
}
