package server_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/outbound"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/console"
)

// consoleClient sends requests as the console does in a browser, with a session from kith console.
type consoleClient struct {
	t               testing.TB
	client          http.Client
	origin, session string
}

func (s *testServer) openConsole(t testing.TB) *consoleClient {
	var out bytes.Buffer
	must(t, (&cli.ConsoleCmd{AdminFlags: s.adminFlags()}).Execute(&out))
	jar, err := cookiejar.New(nil)
	must(t, err)
	p := &consoleClient{t: t, client: http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}}
	p.origin, p.session, _ = strings.Cut(strings.TrimSpace(out.String()), "/console/#key=")
	var entered struct{ Session string }
	p.request("/console/session", "{}", &entered)
	p.session = entered.Session
	return p
}

// tryRequest sends a POST, or a GET if body is empty. It returns the status and the response.
func (p *consoleClient) tryRequest(path, body string, fields ...string) (int, string) {
	r, err := http.NewRequest(map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""], p.origin+path, strings.NewReader(body))
	must(p.t, err)
	for pair := range slices.Chunk(append([]string{"Content-Type", "application/json", "Kith-Console", p.session, "Origin", p.origin}, fields...), 2) {
		r.Header.Set(pair[0], pair[1])
	}
	r.Host = r.Header.Get("Host")
	resp, err := p.client.Do(r)
	must(p.t, err)
	text, err := io.ReadAll(resp.Body)
	must(p.t, errors.Join(err, resp.Body.Close()))
	return resp.StatusCode, string(text)
}

func (p *consoleClient) request(path, body string, into ...any) string {
	p.t.Helper()
	status, text := p.tryRequest(path, body)
	if status != http.StatusOK {
		p.t.Fatalf("%s %s: %s", path, body, text)
	}
	for _, v := range into {
		must(p.t, json.Unmarshal([]byte(text), v))
	}
	return text
}

var hookSecret = "whsec_" + strings.Repeat("abcd", 8)

// setFailingWebhook gives the tenant a webhook that fails and echoes the request body.
func (s *testServer) setFailingWebhook(t *testing.T) {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		http.Error(w, string(body), http.StatusBadGateway)
	}))
	t.Cleanup(hook.Close)
	s.setWebhook(hook.URL)
}

// setWebhook gives the demo tenant a webhook by reloading the configuration.
func (s *testServer) setWebhook(url string) {
	next := s.Config
	demo := s.Config.Tenants["demo"]
	demo.Webhook = outbound.Webhook{URL: url, Secret: hookSecret, InsecureHTTP: true, InsecurePrivateAddresses: true}
	next.Tenants = maps.Clone(next.Tenants)
	next.Tenants["demo"] = demo
	s.Reread = func() (config.Config, error) { return next, nil }
	s.Reload()
}

func (p *consoleClient) await(path, text string) {
	for end := time.Now().Add(servertest.Timeout); !strings.Contains(p.request(path, "{}"), text); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			p.t.Fatalf("%s never had %q", path, text)
		}
	}
}

func TestConsole_RestrictsCallersAndEndpoints(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	p := s.openConsole(t)
	refused := func(path, body string, fields ...string) {
		t.Helper()
		if status, text := p.tryRequest(path, body, fields...); status != http.StatusForbidden && status != http.StatusUnauthorized {
			t.Errorf("%s with %v: %d %.100s", path, fields, status, text)
		}
	}
	for _, name := range slices.AppendSeq([]string{"backup", "deadletters", "deadletters/replay", "audit"}, maps.Keys(s.Console.Handlers())) {
		for _, f := range [][]string{
			{"Kith-Console", ""},
			{"Kith-Console", "guess"},
			{"Origin", "http://127.0.0.1:1"},
			{"Origin", "null"},
			{"Sec-Fetch-Site", "same-site"},
			{"Host", "evil.example", "Origin", "http://evil.example"},
		} {
			refused("/admin/"+name, "{}", f...)
		}
	}
	for _, name := range []string{"console", "export", "erase", "keys", "token", "tail", "mark", "clock/accept"} {
		refused("/admin/"+name, "{}")
	}
	refused("/debug/pprof/heap", "")
	refused("/console/../debug/pprof/heap", "")
}

func TestConsole_HidesContentAndAuditsAccess(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	talk := s.OpenDirect(t)
	p := s.openConsole(t)
	s.setFailingWebhook(t)
	var tail adminapi.TailResult
	p.request("/admin/live", "{}", &tail)
	s.SendText(t, "ann", talk, "canary")
	p.await("/admin/webhooks", `"status":502`)
	bodies := map[string]string{"user": `{"user":"bob"}`, "conversation": fmt.Sprintf(`{"id":%s}`, talk), "live": fmt.Sprintf(`{"after":%d}`, tail.After.Of(0))}
	all := ""
	for range 2 {
		for _, name := range slices.Sorted(maps.Keys(s.Console.Handlers())) {
			if !strings.Contains(name, "/") {
				all += p.request("/admin/"+name, cmp.Or(bodies[name], "{}"))
			}
		}
	}
	if status, _ := p.tryRequest("/admin/live", `{"reason":"curious"}`); strings.Contains(all, "canary") ||
		!strings.Contains(all, "MessageSent") || status != http.StatusBadRequest {
		t.Errorf("the console shows content, or no event; with a reason: %d", status)
	}
	if status, _ := p.tryRequest("/admin/webhooks/again", fmt.Sprintf(`{"conversation_id":%s,"seq":99}`, talk)); status != http.StatusNotFound {
		t.Errorf("sending any event to the webhook: %d", status)
	}
	var list adminapi.AuditPage
	p.request("/admin/audit", "{}", &list)
	var got []string
	for _, i := range list.Entries {
		got = append(got, strings.TrimSpace(i.Action+" "+i.Subject+i.Detail))
	}
	want := []string{"user.list", "user.view bob", "conversation.list", "conversation.view c:" + talk.String(), "activity.watch"}
	if !slices.Equal(got, want) || !strings.HasPrefix(list.Entries[0].Actor, "operator ") {
		t.Errorf("recorded: %v, want %q", list, want)
	}
	_, err := s.Operator.Erase("demo", "bob")
	must(t, err)
	if left := p.request("/admin/audit", "{}") + p.request("/admin/users", "{}"); strings.Contains(left, `bob"`) || strings.Contains(left, "/USER/") {
		t.Errorf("an erased person is named: %s", left)
	}
}

func TestConsole_ShowsEffectiveSettings(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	next := s.Config
	demo := next.Tenants["demo"]
	demo.Webhook = outbound.Webhook{URL: "https://hooks.example/kith/" + hookSecret, Secret: hookSecret}
	next.MaxConnections = 300
	next.Tenants = map[string]config.Tenant{"demo": demo, "new": demo}
	s.Reread = func() (config.Config, error) { return next, nil }
	s.Reload()
	var shown struct{ Settings []console.Setting }
	if strings.Contains(s.openConsole(t).request("/admin/configuration", "{}", &shown), hookSecret) {
		t.Error("a secret is shown")
	}
	got := map[string]string{}
	for _, one := range shown.Settings {
		got[one.Key] = fmt.Sprintf("%s>%s %v", one.Value, one.Next, one.Default != "")
	}
	for key, want := range map[string]string{
		"max_connections":                       "200>300 true",
		"tenants.demo.webhook.secret":           `"(not shown)"> true`,
		"tenants.new.profile":                   `>"bench" false`,
		"tenants.demo.policy.code_resend_delay": `"0s"> false`,
	} {
		if got[key] != want {
			t.Errorf("%s: %s, want %s", key, got[key], want)
		}
	}
}

func TestConsole_ReportsReloadProblems(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.accounts=kith", "tenants.gone.profile=bench")
	next := s.Config
	demo := next.Tenants["demo"]
	demo.SignIn.NetworkMaps = []string{"console_test.go"}
	next.Tenants = map[string]config.Tenant{"demo": demo}
	s.Reread = func() (config.Config, error) { return next, nil }
	s.Reload()
	said := s.openConsole(t).request("/admin/overview", "{}")
	if !strings.Contains(said, "not in effect") || !strings.Contains(said, "tenants.gone") || next.ReadFiles() == nil {
		t.Errorf("a map that is none and a removed tenant: %s; config check: %v", said, next.ReadFiles())
	}
}

func TestConsole_WarnsOfDataThatOutlastsErasure(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	p := s.openConsole(t)
	for _, c := range []struct {
		user string
		want int
	}{{"ann", 0}, {"ann@example.org", 1}} {
		s.MustCall(t, c.user, "Profiles.Change", `{"first_name":"Ann"}`, new(any))
		said := p.request("/admin/overview", "{}")
		if n := strings.Count(said, "look like email"); n != c.want || strings.Contains(said, c.user+`"`) {
			t.Errorf("%d warnings, want %d: %.500s", n, c.want, said)
		}
	}
}

func TestConsole_RequiresExactTarget(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.MustCall(t, "ann", "Profiles.ClaimName", `{"username":"annie"}`, new(any))
	p := s.openConsole(t)
	for _, c := range [][2]string{
		{"user/suspend", `{"user":"annie","reason":"spam"}`},
		{"user/sign-out", `{"user":"ann"}`},
		{"user", `{"user":"ann","tenant":"gone"}`},
		{"backup", `{"dir":"a\nb"}`},
	} {
		if status, text := p.tryRequest("/admin/"+c[0], c[1]); status != http.StatusNotFound && status != http.StatusBadRequest {
			t.Errorf("%v: %d %s", c, status, text)
		}
	}
}

// startWithAccounts returns a server whose store has only the Account and Profile rows of each user.
func startWithAccounts(t testing.TB, people int) *testServer {
	s := startServer(t, t.TempDir())
	tenant, _ := s.Host.Tenant("demo")
	tables := s.Host.Registry.TableSchemas()
	s.Close(t)
	var rows []entity.Write
	for i := range people {
		id := fmt.Sprint("p", i)
		ref := entity.User(tenant, id)
		key := append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(nil, ref.Shard()), uint32(tenant)), byte(ref.Kind))
		key = slices.Clip(binary.BigEndian.AppendUint64(key, ref.ID))
		account, _ := (&pb.Account{UserId: id, CreatedAt: 1}).MarshalVT()
		profile, _ := proto.Marshal(&pb.Profile{FirstName: "Ann", LastName: fmt.Sprint("Lee", i)})
		rows = append(rows,
			entity.Write{Key: append(key, byte(tables["Account"].Number)), Val: account},
			entity.Write{Key: binary.BigEndian.AppendUint16(key, 0x8000|uint16(tables["Profile"].Number)), Val: profile})
	}
	slices.SortFunc(rows, func(a, b entity.Write) int { return bytes.Compare(a.Key, b.Key) })
	db := servertest.OpenStore(t, s.Dir)
	rows = append(rows, entity.RevisionRow(1, entity.CommitMeta{At: s.Host.Now()}))
	for some := range slices.Chunk(rows, 50_000) {
		must(t, db.Commit(some))
	}
	must(t, db.Close())
	return startServer(t, s.Dir, "storage.cache_bytes=64MiB")
}

func TestConsole_PagingAndCountingCoverEachUserOnce(t *testing.T) {
	t.Parallel()
	const people = 1300
	s := startWithAccounts(t, people)
	p := s.openConsole(t)
	seen := map[string]bool{}
	items := 0
	for after, first := uint64(0), true; first || after != 0; first = false {
		var page struct {
			Items []struct{ ID string }
			Next  uint64
		}
		p.request("/admin/users", fmt.Sprintf(`{"after":%d}`, after), &page)
		for _, one := range page.Items {
			seen[one.ID] = true
		}
		after = page.Next
		items = items + len(page.Items)
		if len(page.Items) != 50 {
			t.Fatalf("a page has %d people, want 50", len(page.Items))
		}
	}
	accounts := s.Host.Registry.TableSchemas()["Account"]
	census := entity.TableStats{}
	for !census.Done {
		must(t, census.Count(s.DB, 7))
		if n := census.Size(accounts).Rows; census.Shards > 16 && (n < people*3/4 || n > people*5/4) {
			t.Fatalf("after %d shards the estimate is %d, want about %d", census.Shards, n, people)
		}
	}
	if counted := census.Size(accounts).Rows; len(seen) != people || items != people || counted != people {
		t.Errorf("%d different people in %d items, and %d counted; want %d", len(seen), items, counted, people)
	}
}

// BenchmarkCrowd shows that the console's queries cost about the same in a small store and a large store.
func BenchmarkCrowd(b *testing.B) {
	for _, people := range []int{10_000, 10_000_000} {
		s := startWithAccounts(b, people)
		p := s.openConsole(b)
		for _, q := range [][2]string{
			{"overview", "{}"},
			{"users", `{"after":12345}`},
			{"user", `{"user":"p777"}`},
			{"conversations", "{}"},
			{"storage", "{}"},
		} {
			b.Run(fmt.Sprint(people, "/", q[0]), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					p.request("/admin/"+q[0], q[1])
				}
			})
		}
		s.Close(b)
	}
}
