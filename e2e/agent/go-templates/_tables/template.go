// Joins the tests of text/template by `-overlay`. Runs their tables and the templates in the file ROWS, and writes the
// outcomes to the file VECTORS. go-values.mjs reads the values.
package template

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
)

type object = map[string]any

// A value as JSON. A pointer to anything but a structure is what it points to.
func written(value reflect.Value, field string) any {
	if !value.IsValid() {
		return nil
	}
	kind, name := value.Kind(), value.Type().String()
	switch {
	case kind == reflect.Interface:
		return written(value.Elem(), field)
	case kind == reflect.Bool:
		return value.Bool()
	case kind == reflect.String:
		return value.String()
	case value.CanInt() || value.CanUint():
		return object{"kind": "int", "type": name, "digits": fmt.Sprintf("%d", value)}
	case value.CanFloat():
		return value.Float()
	case value.CanComplex():
		return object{"kind": "complex", "parts": []float64{real(value.Complex()), imag(value.Complex())}}
	case kind == reflect.Slice || kind == reflect.Array:
		return list(value)
	case kind == reflect.Map:
		entries := [][2]any{}
		for key, member := range value.Seq2() {
			entries = append(entries, [2]any{written(key, ""), written(member, "")})
		}
		return object{"kind": "map", "type": name, "entries": entries}
	case kind == reflect.Struct:
		return structure(value, name)
	case value.IsNil():
		return object{"kind": "nil", "type": name, "prints": prints(value)}
	case kind == reflect.Func:
		return function(value, field)
	case kind == reflect.Pointer && value.Elem().Kind() == reflect.Struct:
		return structure(value.Elem(), name)
	case kind == reflect.Pointer:
		return written(value.Elem(), field)
	}
	return opaque(name)
}

func opaque(name string) object { return object{"kind": "struct", "type": name, "fields": []any{}} }

// With the members behind its end, which `slice` reaches.
func list(value reflect.Value) object {
	whole, members := value, []any{}
	if value.Kind() == reflect.Slice {
		whole = value.Slice(0, value.Cap())
	}
	for _, member := range whole.Seq2() {
		members = append(members, written(member, ""))
	}
	return object{"kind": "list", "members": members, "length": value.Len()}
}

func structure(value reflect.Value, name string) object {
	fields := [][2]any{}
	for at := range value.NumField() {
		field := value.Type().Field(at)
		// Rows print the private fields of a structure without a name. None looks into the large tree of a template.
		if (field.IsExported() || value.Type().Name() == "") && field.Type != reflect.TypeFor[*Template]() {
			fields = append(fields, [2]any{field.Name, written(value.Field(at), field.Name)})
		}
	}
	if value.CanAddr() {
		value = value.Addr()
	}
	return object{"kind": "struct", "type": name, "fields": fields, "prints": prints(value)}
}

// What its own method says of a value; nil where it has none.
func prints(value reflect.Value) any {
	switch known := value.Interface().(type) {
	case error:
		return known.Error()
	case fmt.Stringer:
		return known.String()
	}
	return nil
}

// An iterator with all that it yields; another function by the name of its field.
func function(value reflect.Value, field string) object {
	turns := [][]any{}
	switch {
	case value.Type().CanSeq():
		for only := range value.Seq() {
			turns = append(turns, []any{written(only, "")})
		}
		return object{"kind": "iterator", "type": value.Type().String(), "width": 1, "turns": turns}
	case value.Type().CanSeq2():
		for first, second := range value.Seq2() {
			turns = append(turns, []any{written(first, ""), written(second, "")})
		}
		return object{"kind": "iterator", "type": value.Type().String(), "width": 2, "turns": turns}
	}
	return object{"kind": "function", "type": value.Type().String(), "field": field}
}

// What the table of comparisons runs on. There a pointer counts as itself, and a map that is nil is no empty one.
func compared() (any, any) {
	data := struct {
		Uthree, Ufour    uint
		NegOne, Three    int
		Ptr, NilPtr      *int
		Map, NonNilMap   map[int]int
		V1, V2           V
		Iface1, NilIface fmt.Stringer
	}{Uthree: 3, Ufour: 4, NegOne: -1, Three: 3, Ptr: new(int), NonNilMap: map[int]int{}, Iface1: new(strings.Builder)}
	dot := structure(reflect.ValueOf(&data).Elem(), "*struct")
	exact := object{"Ptr": opaque("*int"), "Map": object{"kind": "nil", "type": "map[int]int"}}
	fields := dot["fields"].([][2]any)
	for at, field := range fields {
		if other, isThere := exact[field[0].(string)]; isThere {
			fields[at][1] = other
		}
	}
	return &data, dot
}

var tableFunctions = FuncMap{
	"add": add, "contains": strings.Contains, "count": count, "dddArg": dddArg, "die": func() bool { panic("die") },
	"echo": echo, "makemap": makemap, "mapOfThree": mapOfThree, "oneArg": oneArg, "returnInt": returnInt,
	"stringer": stringer, "twoArgs": twoArgs, "typeOf": typeOf, "valueString": valueString, "vfunc": vfunc,
	"zeroArgs": zeroArgs,
}

func vector(table, name, source string, data, dot any) object {
	left, right := "{{", "}}"
	if table == "lexDelim" {
		left, right = "$$", "@@"
	}
	var outcome object
	var text strings.Builder
	if read, err := New("").Delims(left, right).Funcs(tableFunctions).Parse(source); err != nil {
		outcome = object{"fails": "reading"}
	} else if read.Execute(&text, data) != nil {
		outcome = object{"fails": "running"}
	} else {
		outcome = object{"text": text.String()}
	}
	return object{"name": table + ": " + name, "template": source, "left": left, "right": right, "dot": dot, "outcome": outcome}
}

func TestWriteVectors(t *testing.T) {
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var vectors []object
	for _, row := range execTests {
		vectors = append(vectors, vector("exec", row.name, row.input, row.data, written(reflect.ValueOf(row.data), "")))
	}
	data, dot := compared()
	for _, row := range cmpTests {
		vectors = append(vectors, vector("comparison", row.expr, "{{"+row.expr+"}}", data, dot))
	}
	text, err := os.ReadFile(os.Getenv("ROWS"))
	check(err)
	var rows [][3]string
	check(json.Unmarshal(text, &rows))
	small := object{"X": "x", "Y": object{"Z": "z"}, "SI": []int{3, 4, 5}}
	for _, row := range rows {
		vectors = append(vectors, vector(row[0], row[1], row[2], small, written(reflect.ValueOf(small), "")))
	}
	text, err = json.Marshal(vectors)
	check(err)
	check(os.WriteFile(os.Getenv("VECTORS"), text, 0o600))
}
