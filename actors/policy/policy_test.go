package policy

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestValidate_NamesKeyOutOfBounds(t *testing.T) {
	const day = 24 * time.Hour
	var keys policyKeys
	rows := Int(declareIn(&keys, "a", "rows", 5, Setting[int]{Min: 1, Max: 10}))
	wait := Duration(declareIn(&keys, "a", "wait", time.Minute, Setting[time.Duration]{Min: time.Second, Max: time.Hour}))
	window := Duration(declareIn(&keys, "a", "window", day, Setting[time.Duration]{Max: Unlimited}))
	open := Bool(declareIn(&keys, "a", "open", false, Setting[bool]{Check: func(p *Policy, open bool) error {
		if open && rows.Of(p) < 5 {
			return errors.New("open is true; rows must then be at least 5")
		}
		return nil
	}}))
	for _, c := range []struct {
		change func(*Policy)
		want   string // the expected error; empty if there is none
	}{
		{func(*Policy) {}, ""},
		{func(p *Policy) {
			rows.Set(p, 1)
			wait.Set(p, time.Hour)
		}, ""},
		{func(p *Policy) { rows.Set(p, 0) }, "rows is 0; it must be from 1 to 10"},
		{func(p *Policy) { rows.Set(p, 11) }, "rows is 11; it must be from 1 to 10"},
		{func(p *Policy) { wait.Set(p, 0) }, "wait is 0s; it must be from 1s to 1h0m0s"},
		{func(p *Policy) { wait.Set(p, Unlimited) }, "wait is unlimited; it must be from 1s to 1h0m0s"},
		{func(p *Policy) { window.Set(p, Unlimited) }, ""},
		{func(p *Policy) { window.Set(p, 100*365*day) }, ""},
		{func(p *Policy) { window.Set(p, 0) }, ""},
		{func(p *Policy) { window.Set(p, -2) }, "window is -2ns; it must be from 0s to unlimited"},
		{func(p *Policy) { open.Set(p, true) }, ""},
		{func(p *Policy) {
			open.Set(p, true)
			rows.Set(p, 4)
		}, "open is true; rows must then be at least 5"},
		{func(p *Policy) {
			rows.Set(p, 0)
			wait.Set(p, 0)
		}, "rows is 0; it must be from 1 to 10\nwait is 0s; it must be from 1s to 1h0m0s"},
	} {
		p := keys.profile("kaliu")
		c.change(&p)
		got := ""
		if err := keys.validate(&p); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

func TestDeclarations_RejectInvalidKey(t *testing.T) {
	good := Setting[int]{Unit: "rows", Min: 1, Max: 10, About: "bounds rows."}
	with := func(change func(*Setting[int])) Setting[int] {
		s := good
		change(&s)
		return s
	}
	for _, c := range []struct {
		name         string
		defaultValue int
		setting      Setting[int]
		want         string // part of the expected error
	}{
		{"rows", 5, good, "the policy key rows is declared by actors/feature/a and by actors/feature/b"},
		{"other", 11, good, "the profile kaliu is not valid: other is 11; it must be from 1 to 10"},
		{"other", 5, with(func(s *Setting[int]) { s.Profiles = map[string]int{"easemob": 0} }), "the profile easemob is not valid: other is 0"},
		{
			"other",
			5,
			with(func(s *Setting[int]) { s.Profiles = map[string]int{"esemob": 5} }),
			`other of actors/feature/b has a value in "esemob", which is not a profile`,
		},
		{"other", 5, with(func(s *Setting[int]) { s.About = "" }), "other of actors/feature/b has no About"},
		{"other", 5, with(func(s *Setting[int]) { s.Unit = "" }), "other of actors/feature/b has no Unit"},
		{"maxOther", 5, good, `"maxOther" of actors/feature/b must be in snake case`},
	} {
		var keys policyKeys
		declareIn(&keys, "actors/feature/a", "rows", 5, good)
		if err := keys.check(); err != nil {
			t.Fatal(err)
		}
		declareIn(&keys, "actors/feature/b", c.name, c.defaultValue, c.setting)
		if err := keys.check(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want an error with %q", err, c.want)
		}
	}
}

func TestDeclarations_RejectTooManyKeys(t *testing.T) {
	var keys policyKeys
	for range maxPolicyKeys + 1 {
		declareIn(&keys, "a", "key", 1, Setting[int]{})
	}
	if err := keys.check(); err == nil || !strings.Contains(err.Error(), "there are 305 policy keys; the limit is 304") {
		t.Error(err)
	}
}
