package bench

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/storage"
)

// A supportAccount is the user ann, who has a direct chat with each of many customers, on a host with a search index.
type supportAccount struct {
	dialogUser
	sentAt []int64 // the time of each chat's last message
	rng    *rand.Rand
}

func newSupportAccount(t testing.TB, chats int) *supportAccount {
	db := openStore(t)
	log := slog.New(slog.DiscardHandler)
	fatal := func(err error) { panic(err) }
	index, err := storage.OpenScratch(storage.Config{Dir: t.TempDir(), Fatal: fatal, Logger: log}, db)
	if err != nil {
		t.Fatal(err)
	}
	a := &supportAccount{sentAt: make([]int64, chats), rng: rand.New(rand.NewPCG(1, 2))}
	a.dialogUser = dialogUser{b: t, reg: registry(t), ids: make([]uint64, chats)}
	a.host, err = host.Start(host.Config{
		Registry:    a.reg,
		Storage:     db,
		Index:       index,
		IndexPaused: func() bool { return true },
		Log:         log,
		Tenants:     map[string]*policy.Policy{tenant: benchPolicy(t)},
		Fatal:       fatal,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cmp.Or(a.host.Stop(context.Background()), index.Close()); err != nil {
			t.Error(err)
		}
	})
	a.t, _ = a.host.Tenant(tenant)
	a.inEachChat(func(i int) (string, string, proto.Message) {
		return "ann", "Directs.Open", &pb.OpenDirectRequest{UserId: customer(i)}
	}, func(i int, reply proto.Message) { a.ids[i] = reply.(*pb.OpenDirectResponse).ConversationId })
	return a
}

func customer(i int) string { return fmt.Sprint("customer", i) }

// inEachChat makes a call for each chat, in concurrent waves. It repeats the calls that are rejected as overloaded.
func (a *supportAccount) inEachChat(call func(chat int) (user, method string, req proto.Message), done func(int, proto.Message)) {
	const waveSize = 100
	var pending []int
	for i := range a.ids {
		pending = append(pending, i)
	}
	for len(pending) > 0 {
		wave := pending[:min(waveSize, len(pending))]
		pending = pending[len(wave):]
		results := make([]entity.Result, len(wave))
		var running sync.WaitGroup
		for n, i := range wave {
			running.Add(1)
			user, method, req := call(i)
			a.submit(user, method, req, func(r entity.Result) {
				results[n] = r
				running.Done()
			})
		}
		running.Wait()
		a.settle()
		for n, r := range results {
			switch {
			case r.Err == nil:
				done(wave[n], r.Reply)
			case r.Err.Code == entity.Overloaded:
				pending = append(pending, wave[n])
			default:
				a.b.Fatal(r.Err)
			}
		}
	}
}

func (a *supportAccount) settle() {
	for !a.host.Settled() {
		time.Sleep(time.Millisecond)
	}
}

// sendToAll adds a message to each chat, from ann or from its customer.
func (a *supportAccount) sendToAll(fromAnn bool) {
	a.inEachChat(func(i int) (string, string, proto.Message) {
		sender := customer(i)
		if fromAnn {
			sender = "ann"
		}
		return sender, "Messages.Send", &pb.SendRequest{ConversationId: a.ids[i], Content: a.randomText()}
	}, func(i int, reply proto.Message) { a.sentAt[i] = reply.(*pb.SendResponse).At })
}

// randomText returns eight words out of 5,000, of which a few are frequent.
func (a *supportAccount) randomText() *pb.Content {
	var words []string
	for range 8 {
		var word []byte
		for n := a.rng.IntN(1+a.rng.IntN(5000))*7919 + 400; n > 0; n /= 20 {
			word = append(word, "etaoinshrdlcumwfgypb"[n%20])
		}
		words = append(words, string(word))
	}
	return pb.TextContent(strings.Join(words, " "))
}

func (a *supportAccount) do(user, method string, req proto.Message) proto.Message {
	answered := make(chan entity.Result, 1)
	a.submit(user, method, req, func(r entity.Result) { answered <- r })
	r := <-answered
	if r.Err != nil {
		a.b.Fatal(r.Err)
	}
	return r.Reply
}

func (a *supportAccount) send(user string, chat int, content *pb.Content) {
	a.sentAt[chat] = a.do(user, "Messages.Send", &pb.SendRequest{ConversationId: a.ids[chat], Content: content}).(*pb.SendResponse).At
}

// search reads all pages of a search.
func (a *supportAccount) search(words string) (found []*pb.FoundMessage) {
	req := &pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: words}}
	for more := true; more; more = req.Cursor != "" {
		page := a.call("Search.Messages", req).(*pb.SearchMessagesResponse)
		found = append(found, page.Found...)
		req.Cursor = page.Cursor
	}
	return found
}

// badge returns the count that ann's push notifications would carry.
func (a *supportAccount) badge() (unread uint64) {
	if err := a.host.WithView(entity.UserCaller(a.t, "ann", ""), func(v *entity.View) { unread, _ = user.Badge(v) }); err != nil {
		a.b.Fatal(err)
	}
	return unread
}

// newestFirst returns the IDs of the chats in the order of the chat list.
func (a *supportAccount) newestFirst() []uint64 {
	at := map[uint64]int64{}
	for i, id := range a.ids {
		at[id] = a.sentAt[i]
	}
	return slices.SortedFunc(slices.Values(a.ids), func(x, y uint64) int { return cmp.Or(cmp.Compare(at[y], at[x]), cmp.Compare(x, y)) })
}

// rowsOf returns the number of rows that ann's calls in run read.
func (a *supportAccount) rowsOf(run func()) (rows int) {
	a.paid = func(r entity.Result) { rows += r.Rows }
	defer func() { a.paid = nil }()
	run()
	return rows
}

func TestManyChats_RightAt5000(t *testing.T)  { testManyChats(t, 5000) }
func TestManyChats_RightAt20000(t *testing.T) { testManyChats(t, 20_000) }

func testManyChats(t *testing.T, chats int) {
	if testing.Short() {
		t.Skip("slow")
	}
	const active, requests = 20, 3
	a := newSupportAccount(t, chats)
	a.sendToAll(false)
	for i := range requests {
		stranger := fmt.Sprint("stranger", i)
		id := a.do(stranger, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).(*pb.OpenDirectResponse).ConversationId
		a.do(stranger, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("hello")})
	}
	a.settle()
	_, token := a.sync("")
	for i := range active {
		a.send(customer(i), i, pb.TextContent("urgent"))
		a.send(customer(i), i, pb.TextContent("please"))
	}

	unread := uint64(chats + 2*active + requests)
	if got := a.badge(); got != unread {
		t.Errorf("badge = %d, want %d", got, unread)
	}
	var listed []uint64
	req := &pb.ListDialogsRequest{Totals: true}
	for more := true; more; more = req.Cursor != "" {
		page := a.call("Dialogs.List", req).(*pb.ListDialogsResponse)
		want := &pb.UnreadTotals{Unread: unread, Dialogs: uint32(chats + requests), Requests: requests}
		if !proto.Equal(page.Totals, want) || page.Partial {
			t.Fatalf("totals = %v with partial = %t, want %v", page.Totals, page.Partial, want)
		}
		for _, d := range page.Dialogs {
			listed = append(listed, d.ConversationId)
		}
		req.Cursor = page.Cursor
	}
	if !slices.Equal(listed, a.newestFirst()) {
		t.Errorf("the list has %d chats, want all %d, newest first", len(listed), chats)
	}
	if got := a.call("Dialogs.List", &pb.ListDialogsRequest{Requests: true}).(*pb.ListDialogsResponse); len(got.Dialogs) != requests || got.Cursor != "" {
		t.Errorf("%d message requests with the cursor %q, want %d on one page", len(got.Dialogs), got.Cursor, requests)
	}
	if got := a.call("Dialogs.Sync", &pb.SyncRequest{Token: token}).(*pb.SyncResponse); len(got.Dialogs) != active || got.More {
		t.Errorf("the sync has %d chats with more = %t, want %d on one page", len(got.Dialogs), got.More, active)
	}
	if got := a.call("Catchup.Overview", &pb.MissedOverviewRequest{}).(*pb.MissedOverviewResponse); int(got.Others) != chats-8 {
		t.Errorf("the overview leaves out %d chats, want %d", got.Others, chats-8)
	}
	if got := a.search("urgent"); len(got) != active {
		t.Errorf("the search finds %d messages, want %d", len(got), active)
	}
	for i := range active {
		a.send("ann", i, pb.TextContent("on it"))
	}
	if got := a.call("Search.Frequent", &pb.FrequentRequest{}).(*pb.FrequentResponse); len(got.People) != active {
		t.Errorf("%d frequent chats, want %d", len(got.People), active)
	}
}

// A chatOperation is a task whose result depends on all of a user's chats.
type chatOperation struct {
	name string
	run  func()
}

func (a *supportAccount) operations() []chatOperation {
	_, token := a.sync("")
	return []chatOperation{
		{"list", func() { a.call("Dialogs.List", &pb.ListDialogsRequest{Limit: 50, Totals: true}) }},
		{"totals", func() { a.call("Dialogs.List", &pb.ListDialogsRequest{Limit: 1, Totals: true}) }},
		{"badge", func() { a.badge() }},
		{"sync", func() { _, token = a.sync(token) }},
		{"frequent", func() { a.call("Search.Frequent", &pb.FrequentRequest{}) }},
		{"overview", func() { a.call("Catchup.Overview", &pb.MissedOverviewRequest{}) }},
		{"search", func() { a.search("zebra") }},
	}
}

// changeTwoChats sends a message from ann, and one to ann in another chat. Like a push, it also writes to ann's own rows.
func (a *supportAccount) changeTwoChats() {
	a.do("ann", "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new("Ann"), Bio: new(fmt.Sprint(a.rng.Uint32()))})
	a.send("ann", a.rng.IntN(len(a.ids)), a.randomText())
	chat := a.rng.IntN(len(a.ids))
	a.send(customer(chat), chat, a.randomText())
}

func TestManyChats_ReadsOnlyChangedChats(t *testing.T) {
	rows := map[string][]int{}
	for _, chats := range []int{60, 600} {
		a := newSupportAccount(t, chats)
		a.sendToAll(false)
		for _, op := range a.operations() {
			op.run()
			a.changeTwoChats()
			rows[op.name] = append(rows[op.name], a.rowsOf(op.run))
		}
	}
	for name, read := range rows {
		if read[1] > read[0]*3/2 {
			t.Errorf("%s reads %d rows with 600 chats, want about as many as the %d with 60", name, read[1], read[0])
		}
	}
}

// BenchmarkManyChats measures the first call of each operation, and calls after two chats have changed. The CPU time
// excludes those changes.
func BenchmarkManyChats(b *testing.B) {
	for _, size := range []struct{ chats, messages int }{{200, 6}, {2000, 6}, {200, 30}, {200, 100}} {
		b.Run(fmt.Sprintf("chats=%d/messages=%d", size.chats, size.messages), func(b *testing.B) {
			a := newSupportAccount(b, size.chats)
			for n := range size.messages {
				a.sendToAll(n%2 == 1 && n < size.messages-1)
			}
			for a.host.IndexSome() {
			}
			for _, op := range a.operations() {
				b.Run(op.name, func(b *testing.B) { a.measure(b, op) })
			}
		})
	}
}

func (a *supportAccount) measure(b *testing.B, op chatOperation) {
	cpu := func() time.Duration {
		began := cpuOf(b, 0)
		op.run()
		return cpuOf(b, 0) - began
	}
	first := cpu()
	var later time.Duration
	rows := 0
	for b.Loop() {
		a.changeTwoChats()
		rows += a.rowsOf(func() { later += cpu() })
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(micros(first, 1), "first-cpu-us")
	b.ReportMetric(micros(later, b.N), "cpu-us/op")
	b.ReportMetric(float64(rows)/float64(b.N), "rows/op")
}
