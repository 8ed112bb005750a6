package cli

import (
	"fmt"
	"log/slog"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/alecthomas/kong"
	"golang.org/x/text/unicode/norm"

	"hearsay/internal/core/wire"
	"hearsay/peer/units"
)

// Units returns a Kong option that parses durations and booleans with package units. The peer and the lab both use it.
func Units() kong.Option {
	return kong.OptionFunc(func(k *kong.Kong) error {
		err := kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(decodeDuration)).Apply(k)
		if err != nil {
			return err
		}
		return kong.TypeMapper(reflect.TypeFor[bool](), switchMapper{}).Apply(k)
	})
}

func decodeDuration(ctx *kong.DecodeContext, target reflect.Value) error {
	token, err := ctx.Scan.PopValue("duration")
	if err != nil {
		return err
	}
	d, err := units.ParseDuration(token.String())
	target.SetInt(int64(d))
	return err
}

// switchMapper reads a flag that needs no value, and may have one: --json, --json=off.
type switchMapper struct{}

func (switchMapper) IsBool() bool { return true }

func (switchMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	if ctx.Scan.Peek().Type != kong.FlagValueToken {
		target.SetBool(true)
		return nil
	}
	on, err := units.ParseSwitch(ctx.Scan.Pop().String())
	target.SetBool(on)
	return err
}

// maxByteSize is 1 TiB.
const maxByteSize = 1 << 40

// byteSize is a number of bytes.
type byteSize int64

// UnmarshalText parses a size.
func (b *byteSize) UnmarshalText(text []byte) error {
	size, err := units.ParseSize(string(text))
	if err != nil {
		return err
	}
	if size > maxByteSize {
		return fmt.Errorf("%q is too large: the limit is %d bytes", text, int64(maxByteSize))
	}
	*b = byteSize(size)
	return nil
}

// logLevel is the name of a level, in lower case.
type logLevel string

func (l logLevel) level() (level slog.Level) {
	_ = level.UnmarshalText([]byte(l)) // the flag's enum has checked the name
	return level
}

// UnmarshalText ignores case, and accepts "warning" for "warn". The flag's enum rejects unknown levels.
func (l *logLevel) UnmarshalText(text []byte) error {
	*l = logLevel(strings.ToLower(strings.TrimSpace(string(text))))
	if *l == "warning" {
		*l = "warn"
	}
	return nil
}

// textMark is put before an argument such as -5 in `send -5`, so that the flag parser does not take
// it for a flag. It is a NUL byte, which no real process argument can contain.
const textMark = "\x00"

// negativeNumber matches the start of -18.5, -.5 and -3°C. No flag starts that way.
var negativeNumber = regexp.MustCompile(`^-[.,]?[0-9]`)

// markNumbers lets `peer send` take negative numbers as text, as in `send -18.5`. It puts textMark
// before them, so that they do not look like flags. Inserting "--" would not do, because real flags
// may still follow the text.
func markNumbers(app *kong.Application, args []string) []string {
	if len(args) == 0 || args[0] != "send" {
		return args
	}
	send := subcommand(app.Node, args[0])
	marked := slices.Clone(args)
	for i := 1; i < len(args) && args[i] != "--"; i++ {
		if negativeNumber.MatchString(args[i]) && flagWithValue(send, args[i-1]) == nil {
			marked[i] = textMark + args[i]
		}
	}
	return marked
}

// joinWords joins the words with spaces, and removes the marks that markNumbers added.
func joinWords(words []string) []byte {
	plain := make([]string, len(words))
	for i, word := range words {
		plain[i] = strings.TrimPrefix(word, textMark)
	}
	return []byte(strings.Join(plain, " "))
}

// checkName rejects a name that the wire protocol cannot carry, and suggests a valid one. An empty name selects the default.
func checkName(name string) error {
	err := wire.CheckName(name)
	if name == "" || err == nil {
		return nil
	}
	return flagError("name", fmt.Errorf("%q: %w; %q would do", name, err, asciiName(name)))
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
