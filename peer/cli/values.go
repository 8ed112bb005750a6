package cli

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/internal/lazy"
	"hearsay/internal/units"
	"hearsay/peer/cli/internal/cmdflag"
)

// Units returns a Kong option that parses durations and booleans with package units, and leaves the bytes of a string as they
// are. The peer and the lab both use it.
func Units() kong.Option {
	return kong.OptionFunc(func(k *kong.Kong) error {
		return errors.Join(
			kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(decodeDuration)).Apply(k),
			kong.TypeMapper(reflect.TypeFor[bool](), switchMapper{}).Apply(k),
			kong.KindMapper(reflect.String, kong.MapperFunc(decodeString)).Apply(k),
		)
	})
}

// decodeString replaces Kong's own mapper, which passes the text through JSON, and so changes bytes that are not UTF-8.
func decodeString(ctx *kong.DecodeContext, target reflect.Value) error {
	token, err := ctx.Scan.PopValue("string")
	if err != nil {
		return err
	}
	target.SetString(token.String())
	return nil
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

// negativeNumber matches the start of -18.5, -.5 and -3°C. No flag starts that way.
var negativeNumber = lazy.Regexp(`^-[.,]?[0-9]`)

// markNumbers lets `peer send` take negative numbers as text, as in `send -18.5`. It puts cmdflag.TextMark
// before them, so that they do not look like flags. Inserting "--" would not do, because real flags
// may still follow the text.
func markNumbers(app *kong.Application, args []string) []string {
	if len(args) == 0 || args[0] != "send" {
		return args
	}
	send := subcommand(app.Node, args[0])
	marked := slices.Clone(args)
	for i := 1; i < len(args) && args[i] != "--"; i++ {
		if negativeNumber().MatchString(args[i]) && flagWithValue(send, args[i-1]) == nil {
			marked[i] = cmdflag.TextMark + args[i]
		}
	}
	return marked
}
