package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

const maxPollInterval = 200 * time.Millisecond

type (
	object = map[string]any
	chatID int64 // Negative for a chat that exists only on one device.
)

// message is an entry of a timeline, or of the server's history.
type message struct {
	ID                   string
	Seq                  uint64
	Sender, Text, Status string
	Error                struct{ Code string }
	Receipt              string
	Reactions            []object
}

// String returns the message as scenarios write it.
func (m message) String() string {
	switch m.Status {
	case "sent":
		return m.Text
	case "failed":
		return fmt.Sprintf("%s (failed %s)", m.Text, m.Error.Code)
	}
	return fmt.Sprintf("%s (%s)", m.Text, m.Status)
}

func texts(list []message) []string {
	result := make([]string, len(list))
	for i, m := range list {
		result[i] = m.String()
	}
	return result
}

// checkTimeline looks for duplicates, disorder and gaps. A text can appear once, or as often as it was sent.
// Texts such as "a#1" and "a#2" form a series, whose sent messages must be consecutive.
func checkTimeline(list []message, sent map[string]int) error {
	ids := map[string]bool{}
	shown := map[string]int{}
	series := map[string]int{}
	for i, m := range list {
		name, suffix, _ := strings.Cut(m.Text, "#")
		number, _ := strconv.Atoi(suffix) // Zero outside a series.
		previous := series[name]
		isSent := m.Status == "sent"
		shown[m.Text]++
		var problem string
		switch {
		case m.Text != "" && shown[m.Text] > max(1, sent[m.Text]):
			problem = "is a duplicate"
		case m.ID == "" || ids[m.ID]:
			problem = "has no unique ID"
		case isSent && i > 0 && list[i-1].Status != "sent":
			problem = "follows an unsent message"
		case isSent && i > 0 && m.Seq <= list[i-1].Seq, number > 0 && number < previous:
			problem = "is out of order"
		case isSent && previous > 0 && number > previous+1:
			problem = fmt.Sprintf("follows a gap after %s#%d", name, previous)
		}
		if problem != "" {
			return fmt.Errorf("invalid timeline: %q %s, in %q", m, problem, texts(list[max(0, i-12):min(len(list), i+3)]))
		}
		ids[m.ID] = true
		series[name] = number
	}
	return nil
}

// mismatch is a difference that may disappear with time.
type mismatch struct {
	path      string
	got, want any
}

func (m mismatch) Error() string {
	return fmt.Sprintf("%s = %.600s, want %.600s", strings.TrimPrefix(m.path, "."), encode(m.got), encode(m.want))
}

// eventually repeats check for as long as it returns a mismatch, up to the timeout.
func eventually(ctx context.Context, check func() error) error {
	deadline := time.Now().Add(*timeout)
	for pause := 2 * time.Millisecond; ctx.Err() == nil; pause = min(2*pause, maxPollInterval) {
		err := check()
		if !errors.As(err, new(mismatch)) {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("after %v, %v", *timeout, err)
		}
		time.Sleep(pause)
	}
	return ctx.Err()
}

// match compares decoded JSON with a pattern. The README describes patterns.
func match(path string, got, want any) error {
	list, _ := got.([]any)
	switch want := want.(type) {
	case object:
		for _, key := range slices.Sorted(maps.Keys(want)) {
			if err := matchKey(path, got, key, want[key]); err != nil {
				return err
			}
		}
		return nil
	case []any:
		if slices.EqualFunc(list, want, func(g, w any) bool { return match(path, g, w) == nil }) {
			return nil
		}
	default:
		if got == want || got == nil && (want == "" || want == 0.0 || want == false) {
			return nil
		}
	}
	return mismatch{path, got, want}
}

func matchKey(path string, got any, key string, want any) error {
	list, _ := got.([]any)
	number, _ := got.(float64)
	bound, _ := want.(float64)
	var ok bool
	switch key {
	case "at_least":
		ok = number >= bound
	case "at_most":
		ok = number <= bound
	case "includes":
		ok = slices.ContainsFunc(list, func(item any) bool { return match(path, item, want) == nil })
	case "length":
		return match(path+".length", float64(len(list)), want)
	default:
		fields, _ := got.(object)
		return match(path+"."+key, fields[key], want)
	}
	if !ok {
		return mismatch{path, got, object{key: want}}
	}
	return nil
}

func encode(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// convert copies from into the pointer to, by way of JSON.
func convert(from, to any) error { return json.Unmarshal([]byte(encode(from)), to) }
