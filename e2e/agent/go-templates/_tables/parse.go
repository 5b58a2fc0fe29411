// Joins the tests of text/template/parse by `-overlay`. Writes the templates of their tables to the file ROWS.
package parse

import (
	"encoding/json"
	"os"
	"testing"
)

func TestWriteRows(t *testing.T) {
	var rows [][3]string
	add := func(table, name, template string) { rows = append(rows, [3]string{table, name, template}) }
	for table, tests := range map[string][]parseTest{"parse": parseTests, "error": errorTests} {
		for _, row := range tests {
			add(table, row.name, row.input)
		}
	}
	for table, tests := range map[string][]lexTest{"lex": lexTests, "lexDelim": lexDelimTests, "lexPos": lexPosTests} {
		for _, row := range tests {
			add(table, row.name, row.input)
		}
	}
	for _, row := range numberTests {
		add("number", row.text, "{{"+row.text+"}}")
	}
	for _, row := range isEmptyTests {
		add("isEmpty", row.name, row.input)
	}
	text, err := json.Marshal(rows)
	if err == nil {
		err = os.WriteFile(os.Getenv("ROWS"), text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
