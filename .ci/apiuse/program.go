package main

import (
	"fmt"
	"go/constant"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// program is the Go source that is being generated. Each exported name is used in a separate function.
type program struct {
	public  []string // the import paths of the module's packages that are for users
	using   string   // the name that the next statements use, such as node.Config.ID
	body    strings.Builder
	imports map[string]string // import paths, keyed by their import names in the generated program
}

// private matches the types that another module cannot name: unexported types, and types of packages that are not for users.
var private = regexp.MustCompile(`\bpkg_\w+\.[a-z_]|\bhidden\.`)

var (
	importName  = regexp.MustCompile(`\bpkg_\w+`)
	punctuation = regexp.MustCompile(`\W`)
)

func (p *program) source() string {
	used := map[string]bool{}
	for _, name := range importName.FindAllString(p.body.String(), -1) {
		used[name] = true
	}
	head := "package main\n\n"
	for _, name := range slices.Sorted(maps.Keys(used)) {
		head += fmt.Sprintf("import %s %q\n", name, p.imports[name])
	}
	return head + "\nfunc main() {}\n" + p.body.String()
}

func (p *program) qualifier(pkg *types.Package) string {
	if strings.HasPrefix(pkg.Path(), "hearsay/") && !slices.Contains(p.public, pkg.Path()) {
		return "hidden"
	}
	name := "pkg_" + punctuation.ReplaceAllString(pkg.Path(), "_")
	if p.imports == nil {
		p.imports = map[string]string{}
	}
	p.imports[name] = pkg.Path()
	return name
}

func (p *program) spell(t types.Type) string {
	// The compiler names the results of a function that contains a range-over-func loop #rv1, #rv2 and so on. Those names are
	// not valid Go.
	return strings.ReplaceAll(types.TypeString(t, p.qualifier), "#rv", "rv")
}

// statement adds a line to the program, unless the line mentions a type that another module cannot name.
func (p *program) statement(text string) {
	if !private.MatchString(text) {
		p.body.WriteString("\t" + text + " // " + p.using + "\n")
	}
}

// useAs adds statements that use an expression and require it to be assignable to t.
func (p *program) useAs(expression string, t types.Type) {
	p.statement("_ = " + expression)
	p.statement("var _ " + p.spell(t) + " = " + expression)
}

func (p *program) usePackage(pkg *types.Package) {
	for _, name := range pkg.Scope().Names() {
		if object := pkg.Scope().Lookup(name); object.Exported() {
			p.use(object)
		}
	}
}

func (p *program) use(object types.Object) {
	p.using = object.Pkg().Name() + "." + object.Name()
	declared, arguments := p.typeParameters(object)
	name := p.qualifier(object.Pkg()) + "." + object.Name() + arguments
	fmt.Fprintf(&p.body, "\nfunc _%s() {\n", declared)
	switch object := object.(type) {
	case *types.Const:
		p.useConstant(name, object)
	case *types.Var:
		p.useAs("&"+name, types.NewPointer(object.Type()))
	case *types.Func:
		s := object.Signature()
		p.useAs(name, types.NewSignatureType(nil, nil, nil, s.Params(), s.Results(), s.Variadic()))
	case *types.TypeName:
		p.useType(name, instantiate(object.Type()))
	}
	p.body.WriteString("}\n")
}

func (p *program) useConstant(name string, c *types.Const) {
	p.statement("const _ = " + name)
	if basic, ok := c.Type().(*types.Basic); !ok || basic.Info()&types.IsUntyped == 0 {
		p.useAs(name, c.Type())
	}
	if c.Val().Kind() == constant.Int || c.Val().Kind() == constant.String {
		// If the constant's value changes, the map has the key false twice, which does not compile.
		fmt.Fprintf(&p.body, "\t_ = map[bool]int{false: 0, %s == %s: 1} // %s\n", name, c.Val().ExactString(), p.using)
	}
}

// instantiate instantiates a generic type with its own type parameters. This is needed because its methods may use other names
// for the parameters.
func instantiate(t types.Type) types.Type {
	named, ok := t.(*types.Named)
	if !ok || named.TypeParams().Len() == 0 {
		return t
	}
	var arguments []types.Type
	for parameter := range named.TypeParams().TypeParams() {
		arguments = append(arguments, parameter)
	}
	instance, _ := types.Instantiate(nil, named, arguments, false) // Instantiate fails only if validation is on
	return instance
}

// typeParameters returns the type parameters of a generic object, such as "[K comparable, V any]" and "[K, V]". It returns
// empty strings for other objects.
func (p *program) typeParameters(object types.Object) (declared, arguments string) {
	generic, ok := object.Type().(interface{ TypeParams() *types.TypeParamList })
	_, isVariable := object.(*types.Var)
	if !ok || isVariable || generic.TypeParams().Len() == 0 {
		return "", ""
	}
	for parameter := range generic.TypeParams().TypeParams() {
		declared += parameter.Obj().Name() + " " + p.spell(parameter.Constraint()) + ", "
		arguments += parameter.Obj().Name() + ", "
	}
	return "[" + declared + "]", "[" + arguments + "]"
}

func (p *program) useType(name string, t types.Type) {
	if constraint, ok := t.Underlying().(*types.Interface); ok && !constraint.IsMethodSet() {
		p.statement("type _ interface{ " + name + " }")
		return
	}
	p.statement("var v " + name)
	p.statement("_ = &v")
	if types.Comparable(t) {
		p.statement("_ = v == v")
	}
	for method := range types.NewMethodSet(t).Methods() {
		if method.Obj().Exported() {
			// The method must stay callable on a value.
			p.member(method.Obj(), func() { p.statement("_ = " + name + "." + method.Obj().Name()) })
		}
	}
	withMethods := types.Type(types.NewPointer(t))
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		p.useFields(name, underlying)
	case *types.Interface:
		withMethods = t
		p.implement(underlying)
	default:
		p.statement("_ = (*" + p.spell(underlying) + ")(&v)")
	}
	for method := range types.NewMethodSet(withMethods).Methods() {
		if method.Obj().Exported() {
			p.member(method.Obj(), func() { p.useAs("v."+method.Obj().Name(), method.Type()) })
		}
	}
}

// member attributes the statements that use adds to a field or method of the present type.
func (p *program) member(m types.Object, use func()) {
	owner := p.using
	p.using += "." + m.Name()
	use()
	p.using = owner
}

func (p *program) useFields(name string, s *types.Struct) {
	for field := range s.Fields() {
		if field.Exported() {
			p.member(field, func() { p.statement(fmt.Sprintf("_ = %s{%s: v.%[2]s}", name, field.Name())) })
		}
	}
	p.selectFields(s)
}

// selectFields uses the exported fields of a struct, including fields that are promoted from an unexported embedded struct.
func (p *program) selectFields(s *types.Struct) {
	for field := range s.Fields() {
		embedded, isStruct := field.Type().Underlying().(*types.Struct)
		switch {
		case field.Exported():
			p.member(field, func() { p.useAs("&v."+field.Name(), types.NewPointer(field.Type())) })
		case field.Embedded() && isStruct:
			p.selectFields(embedded)
		}
	}
}

// implement adds a check that the release's methods still suffice to implement the interface. It skips an interface that
// another module cannot implement.
func (p *program) implement(i *types.Interface) {
	for method := range i.Methods() {
		if !method.Exported() {
			return
		}
	}
	p.statement("v = (" + p.spell(i) + ")(nil)")
}
