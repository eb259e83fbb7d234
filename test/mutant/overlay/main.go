// Command overlay writes a file for the go command's -overlay flag, which adds all mutants to a build.
// Run it in the root of the repository:
//
//	go run ./test/mutant/overlay bin/.mutants/overlay.json
//	go test -overlay bin/.mutants/overlay.json ./test/features -run TestMutants
//
// The patched sources go into the same folder. Its name starts with a dot, so that ./... skips them.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"kith.example/test/mutant/patches"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: overlay FILE")
		os.Exit(2)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func write(overlayFile string) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	folder, err := filepath.Abs(filepath.Dir(overlayFile))
	if err != nil {
		return err
	}
	changed, err := patches.Apply(os.DirFS(root))
	if err != nil {
		return err
	}
	replace := map[string]string{}
	for name, text := range changed {
		patched := filepath.Join(folder, "patched", name)
		if err := os.MkdirAll(filepath.Dir(patched), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(patched, []byte(text), 0o644); err != nil {
			return err
		}
		replace[filepath.Join(root, name)] = patched
	}
	overlay, err := json.MarshalIndent(map[string]any{"Replace": replace}, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(overlayFile, overlay, 0o644)
}
