package pb_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"kith.example/storage/kv"
)

// releasedFile lists the contract and the declarations of the last release.
const releasedFile = "testdata/released.txt"

var release = flag.Bool("release", false, "record the current declarations in "+releasedFile)

// sinces returns the since option of each declaration, by a name such as "method Pins.Pin".
func (c *contract) sinces() map[string]uint32 {
	sinces := map[string]uint32{}
	for _, m := range c.tables {
		sinces["table "+string(m.Name())] = table(m).Since
	}
	for _, m := range c.events {
		sinces["event "+string(m.Name())] = event(m).Since
	}
	for _, m := range c.methods {
		sinces[fmt.Sprintf("method %s.%s", m.Parent().Name(), m.Name())] = method(m).Since
	}
	return sinces
}

// checkSinces returns a problem for each declaration that a cluster would enable at the wrong time. released holds the
// lines of releasedFile.
func checkSinces(released []string, now map[string]uint32) (problems []string, err error) {
	var last uint32
	if _, err := fmt.Sscanf(released[0], "contract %d", &last); err != nil {
		return nil, fmt.Errorf("%s: %w", releasedFile, err)
	}
	then := map[string]string{}
	for _, line := range released[1:] {
		name, since, _ := strings.Cut(line, " since ")
		then[name] = since
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		switch since, isReleased := then[name]; {
		case isReleased && since != fmt.Sprint(now[name]):
			problems = append(problems, fmt.Sprintf("%s was released with since: %s, which must not change", name, since))
		case !isReleased && now[name] != last+1:
			problems = append(problems, fmt.Sprintf("the last release lacks %s, so it needs since: %d", name, last+1))
		}
	}
	return problems, nil
}

func TestSince_NewDeclarationsFollowLastRelease(t *testing.T) {
	now := all().sinces()
	if *release {
		text := fmt.Sprintln("contract", kv.Contract)
		for _, name := range slices.Sorted(maps.Keys(now)) {
			text += fmt.Sprintln(name, "since", now[name])
		}
		if err := os.WriteFile(releasedFile, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(releasedFile)
	if err != nil {
		t.Fatal(err)
	}
	problems, err := checkSinces(strings.Split(strings.TrimSpace(string(text)), "\n"), now)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

func TestSince_ReportsReleasedNumbers(t *testing.T) {
	released := []string{"contract 2", "method Pins.Pin since 1", "table Pin since 2"}
	now := map[string]uint32{"method Pins.Pin": 1, "table Pin": 3, "method Pins.Move": 2, "event PinMoved": 3}
	want := []string{
		"the last release lacks method Pins.Move, so it needs since: 3",
		"table Pin was released with since: 2, which must not change",
	}
	if got, err := checkSinces(released, now); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
