package claims_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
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

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/claims"
	"kith.example/internal/claims/claimstest"
	"kith.example/internal/export"
	"kith.example/test/sim"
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
//	enable premium    turns on one of the claim's settings; nothing else can change the profile's defaults
//	if bots           skips the directives up to "end" if the profile turns that key off
//	crowd $group 500  adds this many users to a chat; an optional third argument is the time that then passes
//	audience 500      adds this many users to the audience of the first campaign
//	stay              keeps all accounts in use during each later "expires"
//	rows              prints each stored row as [Table], its key and its value
//	export ann        prints the JSON files of a user's data export
//	rows Log Member   is like rows, but omits these tables
//	mark              remembers the rows
//	changes           is like rows, but prints only those that were written since the mark
//	reads             prints the rows that the previous query read
//	expires TEXT 48h  prints "on time" if TEXT leaves the rows after a duration, or after a policy key's value; an
//	                  optional third argument is the allowed delay. Of two keys with a comma between them, the shorter
//	                  applies. It does not advance the script's clock.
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
		if len(c.Faults) == 0 || c.Test != "" {
			continue
		}
		t.Run(c.ID, func(t *testing.T) {
			claimstest.Prove(t, func(t *testing.T, profile, fault string) error {
				reg := registryWith(t, reg, fault)
				s := &script{Server: sim.NewServer(reg), t: t, reg: reg, claim: c, fault: fault, fields: map[string]string{}}
				p, _ := policy.Profile(profile)
				sim.EnableSocialFeatures(&p) // The promises must also hold if the operator turns them on.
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
	claim    claims.Claim
	fault    string
	fields   map[string]string // the values of @name
	reads    strings.Builder   // the rows that the previous query read
	inUse    bool              // see the directive stay
	marked   string            // the rows at the last mark
	requests int               // the last request ID
}

func (s *script) injectFault() {
	switch kind, name, _ := strings.Cut(s.fault, " "); kind {
	case "", "bug":
	case "drop":
		s.Tamper = func(method string, out *entity.Outcome) {
			if method == name {
				out.Writes = nil
				out.Tells = nil
				out.Events = nil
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
	skipping := false
	for _, match := range directivePattern.FindAllStringSubmatch(string(text), -1) {
		line, expected := match[1], match[2]
		if key, ok := strings.CutPrefix(line, "if "); ok {
			skipping = policy.KeyOf(key).In(s.Policy().Name) == false
			continue
		}
		if skipping || line == "end" {
			skipping = line != "end"
			continue
		}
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
	case "enable":
		s.enable(arg)
	case "stay":
		s.inUse = true
	case "audience":
		s.audience(arg)
	case "crowd":
		s.crowd(strings.Fields(arg))
	case "rows":
		return s.rows(s.Server, strings.Fields(arg)...)
	case "mark":
		s.marked = s.rows(s.Server)
	case "changes":
		return strings.Join(slices.DeleteFunc(strings.Split(s.rows(s.Server), "\n["), func(row string) bool { return strings.Contains(s.marked, row) }), "\n[")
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

// enable turns on a setting. Scripts run without services, so enable directly sets the policy values that a server
// would derive from the services' configuration.
func (s *script) enable(setting string) {
	claimstest.RequireNamed(s.t, setting)
	if setting == "assistants" {
		_, err := s.Do("assistants ask", "")
		must(s.t, err)
		return
	}
	derived := map[string]string{"translator": "translates", "transcriber": "transcribes"}
	must(s.t, sim.Override(s.Policy(), cmp.Or(derived[setting], strings.TrimPrefix(setting, "policy."))+"=true"))
}

// crowd adds users to a chat.
func (s *script) crowd(args []string) {
	id, err := strconv.ParseUint(s.Named(args[0]), 10, 64)
	must(s.t, err)
	s.callAsCrowd(args[1], func(int) proto.Message { return &pb.JoinRequest{ConversationId: id} })
	if len(args) > 2 {
		s.withoutFault(func() { must(s.t, s.RunUntil(s.Now().Add(s.duration(args[2])))) })
	}
}

// audience gives users phone numbers, and adds them to the audience of the first campaign.
func (s *script) audience(size string) {
	const firstNumber, hashesPerCall = 4915200000000, 100
	var hashes []string
	s.callAsCrowd(size, func(i int) proto.Message {
		hashes = append(hashes, fmt.Sprintf(`"%x"`, sha256.Sum256(fmt.Appendf(nil, "+%d", firstNumber+i))))
		return &pb.ConnectDeviceRequest{PhoneNumber: uint64(firstNumber + i), IssuedAt: 100}
	})
	for batch := range slices.Chunk(hashes, hashesPerCall) {
		s.call("app/server Campaigns.AddAudience | id:1 hashes:[" + strings.Join(batch, ",") + "]")
	}
}

// callAsCrowd makes one call for each of size users. It is much faster than a directive for each.
func (s *script) callAsCrowd(size string, request func(i int) proto.Message) {
	n, err := strconv.Atoi(size)
	must(s.t, err)
	s.withoutFault(func() {
		for i := range n {
			call, refused := s.reg.NewInternalCall(entity.UserCaller(1, fmt.Sprint("user", i), "phone"), request(i))
			if refused != nil {
				s.t.Fatal(refused)
			}
			out, err := s.Call(call)
			if err != nil || out.Err != nil {
				s.t.Fatal(err, out.Err)
			}
		}
	})
}

// withoutFault runs setup that the fault need not affect. A fault turns off the entities' caches.
func (s *script) withoutFault(setUp func()) {
	tamper := s.Tamper
	s.Tamper = nil
	setUp()
	s.Tamper = tamper
}

// requireDefaults stops the test if a directive of package sim would change the policy, or a user's setting that the
// claim does not name.
func (s *script) requireDefaults(words []string) {
	if len(words) < 2 || words[0] == "advance" || words[0] == "outside" {
		return
	}
	switch m := s.reg.ByName(words[1]); {
	case m == nil:
		s.t.Fatalf("a claim's script cannot use the directive %s", words[0])
	case m.Setting && !slices.Contains(s.claim.Choices, m.Name):
		s.t.Fatalf("the script calls %s, which the claim does not name; use the user's default, or add it to choices", m.Name)
	}
}

func (s *script) call(line string) string {
	line, request, _ := strings.Cut(line, " | ")
	s.requireDefaults(strings.Fields(line))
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
	fork := s.Fork()
	ttl := s.duration(args[1])
	delay := time.Hour
	if len(args) > 2 {
		delay = s.duration(args[2])
	}
	text, err := strconv.Unquote(`"` + args[0] + `"`)
	must(s.t, err)
	runUntil := fork.RunUntil
	if s.inUse {
		runUntil = fork.RunInUse
	}
	storedAfter := func(d time.Duration) bool {
		must(s.t, runUntil(s.Now().Add(d)))
		return hasRow(s.rows(fork), text)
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

// hasRow reports whether the output of rows contains text. A text that starts with "[Table]" matches only that table.
func hasRow(rows, text string) bool {
	table, part, ok := strings.Cut(text, "]")
	if !ok {
		return strings.Contains(rows, text)
	}
	return slices.ContainsFunc(strings.Split("\n"+rows, "\n["), func(row string) bool {
		return strings.HasPrefix(row, table[1:]+"]") && strings.Contains(row, part)
	})
}

// duration parses a duration, or returns a policy key's value in the unchanged profile.
func (s *script) duration(text string) time.Duration {
	if first, rest, ok := strings.Cut(text, ","); ok {
		limits := slices.DeleteFunc([]time.Duration{s.duration(first), s.duration(rest)}, func(d time.Duration) bool { return d == policy.Unlimited })
		return slices.Min(limits)
	}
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
