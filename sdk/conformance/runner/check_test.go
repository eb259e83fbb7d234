package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestScenarios_CoverRequirements(t *testing.T) {
	if all, err := loadScenarios("../scenarios"); err != nil || len(all) == 0 {
		t.Errorf("loadScenarios = %d scenarios, %v", len(all), err)
	}
}

func TestCheckTimeline_FindsViolations(t *testing.T) {
	// Each message is "seq:text". Seq 0 is pending.
	for timeline, want := range map[string]string{
		"1:a#4 2:b#1 5:a#5 0:a#7": "<nil>",
		"1:twice 0:twice":         "<nil>",
		"1:twice 2:twice 0:twice": "duplicate",
		"1:one 0:one":             "duplicate",
		"0:twice 0:twice":         "no unique ID",
		"2:one 1:two":             "out of order",
		"1:a#2 2:a#1":             "out of order",
		"0:a#2 0:a#1":             "out of order",
		"0:one 1:two":             "follows an unsent",
		"1:a#1 2:b#1 3:a#3":       "gap",
	} {
		var list []message
		for item := range strings.FieldsSeq(timeline) {
			m := message{ID: item, Seq: uint64(item[0] - '0'), Text: item[2:], Status: "sent"}
			if m.Seq == 0 {
				m.Status = "pending"
			}
			list = append(list, m)
		}
		if got := fmt.Sprint(checkTimeline(list, map[string]int{"twice": 2})); !strings.Contains(got, want) {
			t.Errorf("checkTimeline(%s) = %s, want %s", timeline, got, want)
		}
	}
}

func TestMatch_Patterns(t *testing.T) {
	value := object{"n": 2.0, "list": []any{"a", "b"}}
	for text, want := range map[string]bool{
		`{"n": 2, "zero": 0, "none": [], "list": ["a", "b"]}`: true,
		`{"n": {"at_least": 2, "at_most": 2}}`:                true,
		`{"list": {"includes": "b", "length": 2}}`:            true,

		`{"n": 0}`:                    false,
		`{"missing": true}`:           false,
		`{"n": {"at_least": 3}}`:      false,
		`{"n": {"at_most": 1}}`:       false,
		`{"list": []}`:                false,
		`{"list": ["b", "a"]}`:        false,
		`{"list": {"length": 1}}`:     false,
		`{"list": {"includes": "c"}}`: false,
	} {
		var pattern any
		if err := json.Unmarshal([]byte(text), &pattern); err != nil {
			t.Fatal(err)
		}
		if got := match("", value, pattern) == nil; got != want {
			t.Errorf("match(%s) = %v, want %v", text, got, want)
		}
	}
}
