package claims_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/policy"
	"kith/actors/sim"
	"kith/internal/claims"
	"kith/internal/claims/claimstest"
	"kith/internal/export"
)

// TestScripts runs testdata/ID.txt for each tested claim, after testdata/setup/users.txt.
//
// The complete output of a call differs between profiles. These scripts therefore have the directives of
// sim.RunScripts on one line each, followed by the texts that the output must (+) or must not (-) contain:
//
//	bob Messages.History | conversation_id:$group
//	  + tulips
//	  - roses
//
// A call must succeed unless it expects "refused". @seq, @code and @version expand to the latest value of that field
// in a reply. There are more directives:
//
//	include staff     runs testdata/setup/staff.txt
//	set premium=true  overrides policy keys, to turn on an optional feature
//	rows              prints each stored row as [Table], its key and its value
//	export ann        prints the JSON files of a user's data export
//	rows Log Member   is like rows, but omits these tables
//	reads             prints the rows that the previous query read
//	expires TEXT 48h  prints "on time" if TEXT leaves the rows after a duration, or after a policy key's value; an
//	                  optional third argument is the allowed delay. It does not advance the script's clock.
//
// A fault has one of these forms:
//
//	drop Messages.Revoke  the method replies as usual, but changes nothing
//	freeze Device         sweeps never change the table's rows, but can delete them
//	keep PushToken        the table's rows are never deleted
//	message_ttl=24h       a policy key has another value
//	bug log-messages      the server also has this feature from bugs
func TestScripts(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	reg, err := entity.New(feature.All...)
	must(t, err)
	for _, c := range claims.All() {
		if c.Status != claims.Test || c.Test != "" {
			continue
		}
		t.Run(c.ID, func(t *testing.T) {
			claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
				reg := registryWith(t, reg, fault)
				s := &script{Server: sim.NewServer(reg), t: t, reg: reg, fault: fault, fields: map[string]string{}}
				p, _ := policy.Profile(profile)
				s.SetPolicy(p)
				s.QueryRows = recordingReader{s.Rows(), &s.reads}
				s.injectFault()
				must(t, s.run("setup/users"))
				return s.run(c.ID)
			})
		})
	}
}

// A script is one run of a claim's script.
type script struct {
	*sim.Server
	t        *testing.T
	reg      *entity.Registry
	fault    string
	fields   map[string]string // the values of @name
	reads    strings.Builder   // the rows that the previous query read
	requests int               // the last request ID
}

func (s *script) injectFault() {
	switch kind, name, _ := strings.Cut(s.fault, " "); kind {
	case "", "bug":
	case "drop":
		s.Tamper = func(method string, out *entity.Outcome) {
			if method == name {
				out.Writes, out.Tells, out.Events = nil, nil, nil
			}
		}
	case "freeze":
		s.Tamper = func(method string, out *entity.Outcome) {
			out.Writes = slices.DeleteFunc(out.Writes, func(w entity.Write) bool { return method == "sweep" && w.Val != nil && s.tableOf(w.Key) == name })
		}
	case "keep":
		s.Tamper = func(_ string, out *entity.Outcome) {
			out.Writes = slices.DeleteFunc(out.Writes, func(w entity.Write) bool { return w.Val == nil && s.tableOf(w.Key) == name })
		}
	default:
		must(s.t, sim.Override(s.Policy(), s.fault))
	}
}

func (s *script) tableOf(key []byte) string {
	table, _ := s.reg.TableOf(key) // The start of a deleted range is not a complete key.
	return table
}

var (
	directivePattern = regexp.MustCompile(`(?m)^([^#\s].*)\n((?:  [+-] .*\n)*)`)
	fieldPattern     = regexp.MustCompile(`(?m)^ok (seq|code|version):(\S+)`)
)

// run runs a file, and returns its first unmet expectation.
func (s *script) run(name string) error {
	text, err := os.ReadFile("testdata/" + name + ".txt")
	must(s.t, err)
	for _, match := range directivePattern.FindAllStringSubmatch(string(text), -1) {
		line, expected := match[1], match[2]
		out := s.do(line)
		if s.fault == "" && strings.HasPrefix(out, "refused") && !strings.Contains(expected, "+ refused") {
			s.t.Fatalf("%s\n%s", line, out)
		}
		for want := range strings.Lines(expected) {
			sign, part, _ := strings.Cut(strings.TrimSpace(want), " ")
			if strings.Contains(out, part) != (sign == "+") {
				return fmt.Errorf("%s: unmet expectation %s %s\n%.900q", line, sign, part, out)
			}
		}
	}
	return nil
}

func (s *script) do(line string) string {
	switch directive, arg, _ := strings.Cut(line, " "); directive {
	case "include":
		must(s.t, s.run("setup/"+arg))
	case "set":
		for setting := range strings.FieldsSeq(arg) {
			must(s.t, sim.Override(s.Policy(), setting))
		}
		s.injectFault()
	case "rows":
		return s.rows(s.Server, strings.Fields(arg)...)
	case "reads":
		return s.reads.String()
	case "expires":
		return s.expires(strings.Fields(arg))
	case "export":
		return s.export(entity.UserCaller(1, arg, "phone"))
	default:
		return s.call(line)
	}
	return ""
}

func (s *script) call(line string) string {
	line, request, _ := strings.Cut(line, " | ")
	for name, value := range s.fields {
		request = strings.ReplaceAll(request, "@"+name, value)
	}
	if words := strings.Fields(line); len(words) > 1 {
		if m := s.reg.ByName(words[1]); m != nil && m.New().ProtoReflect().Descriptor().Fields().ByName("request_id") != nil {
			s.requests++
			line += fmt.Sprint(" req=", s.requests)
		}
	}
	s.reads.Reset()
	out, err := s.Do(line, request)
	if err != nil || strings.Contains(out, "panic ") {
		s.t.Fatalf("%s, with the fault %q: %v\n%s", line, s.fault, err, out)
	}
	if match := fieldPattern.FindStringSubmatch(out); match != nil {
		s.fields[match[1]] = match[2]
	}
	return out
}

func (s *script) rows(server *sim.Server, omit ...string) string {
	var out strings.Builder
	must(s.t, server.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		if table := s.tableOf(key); !slices.Contains(omit, table) {
			fmt.Fprintf(&out, "[%s] %s %s\n", table, key, val)
		}
		return true
	}))
	return out.String()
}

func (s *script) expires(args []string) string {
	const margin, forever = time.Minute, 3 * 366 * 24 * time.Hour
	fork, ttl, delay := s.Fork(), s.duration(args[1]), time.Hour
	if len(args) > 2 {
		delay = s.duration(args[2])
	}
	text, err := strconv.Unquote(`"` + args[0] + `"`)
	must(s.t, err)
	storedAfter := func(d time.Duration) bool {
		must(s.t, fork.RunUntil(s.Now().Add(d)))
		return strings.Contains(s.rows(fork), text)
	}
	switch {
	case ttl == policy.Unlimited && storedAfter(forever):
	case ttl == policy.Unlimited || !storedAfter(ttl-margin):
		return "deleted early"
	case storedAfter(ttl + delay + margin):
		return "deleted late"
	}
	return "on time"
}

// duration parses a duration, or returns a policy key's value in the unchanged profile.
func (s *script) duration(text string) time.Duration {
	if key := policy.KeyOf(text); key != nil {
		return key.In(s.Policy().Name).(time.Duration)
	}
	d, err := time.ParseDuration(text)
	must(s.t, err)
	return d
}

// A recordingReader writes each value that it reads to log.
type recordingReader struct {
	entity.Reader
	log *strings.Builder
}

func (r recordingReader) Get(key []byte) ([]byte, bool, error) {
	val, ok, err := r.Reader.Get(key)
	r.log.Write(val)
	return val, ok, err
}

func (r recordingReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return r.Reader.Scan(lower, upper, reverse, func(key, val []byte) bool {
		r.log.Write(val)
		return yield(key, val)
	})
}

func (s *script) export(who entity.Caller) string {
	var file, out bytes.Buffer
	must(s.t, export.Archive{Who: who, Language: "en", At: s.Now(), Source: func(look func(*entity.View)) error {
		if refused := s.WithView(who, look).Err; refused != nil {
			return errors.New(refused.Msg)
		}
		return nil
	}}.Write(&file))
	archive, err := zip.NewReader(bytes.NewReader(file.Bytes()), int64(file.Len()))
	must(s.t, err)
	for _, f := range archive.File {
		if strings.Contains(f.Name, ".json") {
			content, err := fs.ReadFile(archive, f.Name)
			must(s.t, err)
			out.Write(content)
		}
	}
	return out.String()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
