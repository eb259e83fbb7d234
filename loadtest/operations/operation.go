package operations

import (
	"fmt"
	"strings"
)

const (
	// pageSize is the limit of a timed page. A fixture's usual size should fill it.
	pageSize = 20
	// maxPages limits the calls of one operation, in case a cursor never ends.
	maxPages = 100_000
)

// A Growth is how an operation's cost has to grow with the size.
type Growth string

// Values of Growth.
const (
	Flat   Growth = "flat"   // it returns or changes a fixed amount of data
	Linear Growth = "linear" // it returns or changes all the data
)

// An operation is one job of a client, and the check of its result. Most operations are a single call.
type operation struct {
	name    string // starts with the method, if there is one
	needs   Growth
	caller  string
	once    bool          // it destroys the fixture, so it is last and is not repeated
	prepare []func(*site) // run before each call, and are not measured
	run     func(s *site, caller string)
}

// custom returns a flat operation of the fixture's user.
func custom(name string, run func(s *site, caller string)) operation {
	return operation{name: name, needs: Flat, caller: me, run: run}
}

// call returns an operation whose reply must contain want in its JSON form. want is empty only for a method without a
// result. request has the format of site.call.
func call(method, request, want string) operation {
	return custom(method, func(s *site, caller string) {
		s.expect(s.call(caller, method, "%s", request).json(), want)
	})
}

// page returns an operation that must return a full first page in field.
func page(method, request, field string) operation {
	return custom(method, func(s *site, caller string) {
		s.expectCount(field, s.call(caller, method, "%s", request).count(field), min(s.size, pageSize))
	})
}

// list returns a linear operation that must return all the fixture's items in field. It follows cursors.
func list(method, request, field string) operation {
	return custom(method, func(s *site, caller string) {
		count := 0
		s.pages(caller, method, request, func(r reply) bool {
			count += r.count(field)
			return true
		})
		s.expectCount(field, count, s.size)
	}).linear()
}

// find returns an operation that follows cursors until a reply contains target.
func find(method, request, target string) operation {
	return custom(method, func(s *site, caller string) {
		var last string
		s.pages(caller, method, request, func(r reply) bool {
			last = r.json()
			return !strings.Contains(last, s.expand(target))
		})
		s.expect(last, target)
	})
}

// miss returns an operation that follows cursors to their end, and must find nothing in field.
func miss(method, request, field string) operation {
	return custom(method+" no match", func(s *site, caller string) {
		s.pages(caller, method, request, func(r reply) bool {
			if r.count(field) > 0 {
				s.fail(fmt.Errorf("expected no %s, but the reply is %.300s", field, r.json()))
			}
			return true
		})
	})
}

// named distinguishes operations that have the same method and fixture.
func (op operation) named(variant string) operation {
	op.name += " " + variant
	return op
}

func (op operation) linear() operation {
	op.needs = Linear
	return op
}

func (op operation) by(caller string) operation {
	op.caller = caller
	return op
}

func (op operation) after(prepare ...func(*site)) operation {
	op.prepare = prepare
	return op
}

func (op operation) last() operation {
	op.once = true
	return op
}

// step returns a preparation that makes one call.
func step(caller, method, request string) func(*site) {
	return func(s *site) { s.call(caller, method, "%s", request) }
}

// pages calls method with each cursor in turn, while visit returns true.
func (s *site) pages(caller, method, request string, visit func(reply) bool) {
	cursor := ""
	for range maxPages {
		r := s.call(caller, method, "%s %s", request, cursor)
		if !visit(r) || r.get("cursor") == "" {
			return
		}
		cursor = fmt.Sprintf("cursor: %q", r.get("cursor"))
	}
	s.fail(fmt.Errorf("%s returned more than %d pages", method, maxPages))
}

func (s *site) expect(got, want string) {
	want = s.expand(want)
	if !strings.Contains(got, want) {
		s.fail(fmt.Errorf("expected %s in the reply, but it is %.300s", want, got))
	}
}

func (s *site) expectCount(what string, got, least int) {
	if got < least {
		s.fail(fmt.Errorf("expected at least %d %s, but got %d", least, what, got))
	}
}
