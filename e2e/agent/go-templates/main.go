// Runs templates by Go's own engine. Reads {"data", "templates"}, and prints for each its text in base64, or null where it fails.
package main

import (
	"bytes"
	"encoding/json"
	"log"
	"math"
	"os"
	"text/template"
)

// Whole numbers of JSON become int. Lists have no room beyond their length, which `slice` would reach.
func goValue(value any) any {
	switch known := value.(type) {
	case float64:
		if known == math.Trunc(known) && math.Abs(known) < 1<<53 {
			return int(known)
		}
	case []any:
		list := make([]any, len(known))
		for at, member := range known {
			list[at] = goValue(member)
		}
		return list
	case map[string]any:
		for key, member := range known {
			known[key] = goValue(member)
		}
	}
	return value
}

func main() {
	var given struct {
		Data      any
		Templates []string
	}
	if err := json.NewDecoder(os.Stdin).Decode(&given); err != nil {
		log.Fatal(err)
	}
	data := goValue(given.Data)
	texts := make([][]byte, len(given.Templates))
	for at, source := range given.Templates {
		made := bytes.NewBuffer([]byte{})
		if parsed, err := template.New("").Parse(source); err == nil && parsed.Execute(made, data) == nil {
			texts[at] = made.Bytes()
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(texts); err != nil {
		log.Fatal(err)
	}
}
