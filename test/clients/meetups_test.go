package clients

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// testMeetup is a meetup in a public tribe. Its first date is the day before Berlin next starts
// daylight saving time.
type testMeetup struct {
	tribe, seq uint64
	first      time.Time
}

const (
	outingTitle = `Paddle; tea, and 茶 \ "more"`
	// outingWords tests iCalendar escaping with END:VEVENT, and line folding with multibyte characters.
	outingWords = "Bring a mug.\nEND:VEVENT\nПриходите пораньше, у нас будет чай, пироги и разговоры о приливах 🛶"
)

func newTestMeetup(t *testing.T, organiser *person, more object, members ...*person) testMeetup {
	lastOfMarch := time.Date(time.Now().Year()+1, time.March, 31, 10, 0, 0, 0, time.UTC)
	o := testMeetup{first: lastOfMarch.AddDate(0, 0, -int(lastOfMarch.Weekday())-1)}
	o.tribe = organiser.post(t, "Tribes.Create", object{"request_id": "tribe", "name": organiser.id, "visibility": "PUBLIC"}).number(t, "conversation_id")
	together(members, func(p *person) {
		if _, err := p.try(t, "Groups.Join", object{"conversation_id": o.tribe}); err != nil {
			t.Error(err)
		}
	})
	more["conversation_id"] = o.tribe
	more["title"] = outingTitle
	more["description"] = outingWords
	more["address"] = "Pier 4, left"
	more["zone"] = "Europe/Berlin"
	more["starts"] = o.first.Format("2006-01-02T15:04")
	more["ends"] = o.first.Add(time.Hour).Format("2006-01-02T15:04")
	o.seq = organiser.post(t, "Meetups.Create", more).number(t, "seq")
	return o
}

func (m testMeetup) with(req object) object {
	req["conversation_id"], req["seq"] = m.tribe, m.seq
	return req
}

// together calls do for all users concurrently, within the connection limit of one IP address.
func together(people []*person, do func(*person)) {
	var all sync.WaitGroup
	turns := make(chan struct{}, 50)
	for _, p := range people {
		all.Go(func() {
			turns <- struct{}{}
			do(p)
			<-turns
		})
	}
	all.Wait()
}

func TestMeetups_ConcurrentAnswersGetUniqueSeats(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := start(t)
	names := make([]string, 1001)
	for i := range names {
		names[i] = fmt.Sprint("p", i)
	}
	people := s.people("plain", names...)
	o := newTestMeetup(t, people[0], object{"seats": 100}, people[1:]...)

	var mu sync.Mutex
	var seated []*person
	waiting := map[uint64]*person{}
	together(people[1:], func(p *person) {
		reply, err := p.try(t, "Meetups.Answer", o.with(object{"state": "GOING"}))
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			t.Error(err)
		} else if mine := object(reply.at("mine").(map[string]any)); mine["state"] == "GOING" {
			seated = append(seated, p)
		} else {
			waiting[mine.number(t, "place")] = p
		}
	})
	if len(seated) != 100 || len(waiting) != 900 || waiting[900] == nil {
		t.Fatalf("%d have seats, and there are %d places on the waiting list; want 100 and 900", len(seated), len(waiting))
	}
	together(seated[:60], func(p *person) {
		if _, err := p.try(t, "Meetups.Answer", o.with(object{"state": "NOT_GOING"})); err != nil {
			t.Error(err)
		}
	})
	must(t, s.kill())
	must(t, s.run())
	want := slices.Clone(seated[60:])
	for place := range uint64(60) {
		want = append(want, waiting[place+1])
	}
	got := people[0].post(t, "Meetups.Attendees", o.with(object{}))
	for _, one := range got.list("people") {
		want = slices.DeleteFunc(want, func(p *person) bool { return p.id == one["user_id"] })
	}
	if len(want) > 0 || got["cursor"] != nil {
		t.Errorf("%d of those whose turn it was have no seat, or others have one: %v", len(want), got["cursor"])
	}
}

func TestCalendar_WorksWithCalendarPrograms(t *testing.T) {
	t.Parallel()
	requireNode(t)
	requirePrograms(t, "khal")
	s := defaultServer.node(t)
	people := s.people("plain", "ann", "bob", "cat")
	ann := people[0]
	bob := people[1]
	cat := people[2]
	o := newTestMeetup(t, ann, object{"seats": 1, "recurrence": "FREQ=DAILY;COUNT=4"}, bob, cat)
	cat.post(t, "Meetups.Answer", o.with(object{"date": 2, "state": "GOING"}))
	for date := 1; date <= 3; date++ {
		bob.post(t, "Meetups.Answer", o.with(object{"date": date, "state": "GOING"}))
	}
	ann.post(t, "Meetups.Cancel", o.with(object{"date": 3}))
	bob.post(t, "Calendars.Open", object{})
	url := s.url(bob.post(t, "Calendars.List", object{}).list("calendars")[0]["path"].(string))

	line := func(day int, address, status string) string {
		return strings.Join([]string{o.first.AddDate(0, 0, day).Format("2006-01-02 15:04"), outingTitle, address, status, outingWords}, "|") + "\n"
	}
	read := func(want string) {
		t.Helper()
		if got := output(t, exec.Command("node", "npm/calendar.mjs", url)); got != want {
			t.Errorf("ical.js reads\n%s\nwant\n%s", got, want)
		}
		if got := khal(t, url, o.first); got != want {
			t.Errorf("khal reads\n%s\nwant\n%s", got, want)
		}
	}
	read(line(0, "Pier 4, left", "CONFIRMED") + line(1, "", "TENTATIVE") + line(2, "", "CANCELLED"))
	cat.post(t, "Meetups.Answer", o.with(object{"date": 2}))
	read(line(0, "Pier 4, left", "CONFIRMED") + line(1, "Pier 4, left", "CONFIRMED") + line(2, "", "CANCELLED"))

	ann.post(t, "Groups.Remove", object{"conversation_id": o.tribe, "user_id": bob.id})
	if _, _, body := get(t, url); strings.Contains(string(body), "VEVENT") {
		t.Errorf("after a ban the calendar has %s", body)
	}
}

func TestCalendar_RecurrenceKeepsLocalTime(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	requirePrograms(t, "khal")
	s := defaultServer.node(t)
	ann := s.people("plain", "ann")[0]
	tribe := ann.post(t, "Tribes.Create", object{"request_id": "tribe", "name": ann.id}).number(t, "conversation_id")
	onOrAfter := func(month time.Month, day int, weekday time.Weekday) time.Time {
		from := time.Date(time.Now().Year()+1, month, day, 19, 0, 0, 0, time.UTC)
		return from.AddDate(0, 0, int(weekday+7-from.Weekday())%7)
	}
	var want []string
	for rule, dates := range map[string][]time.Time{ // Each series spans the start of daylight saving time.
		"FREQ=WEEKLY;INTERVAL=2;COUNT=3":  {onOrAfter(3, 15, time.Tuesday), onOrAfter(3, 29, time.Tuesday), onOrAfter(4, 12, time.Tuesday)},
		"FREQ=MONTHLY;BYDAY=2TU;COUNT=2":  {onOrAfter(3, 8, time.Tuesday), onOrAfter(4, 8, time.Tuesday)},
		"FREQ=MONTHLY;BYDAY=-1FR;COUNT=3": {onOrAfter(3, -6, time.Friday), onOrAfter(4, -6, time.Friday), onOrAfter(5, -6, time.Friday)},
	} {
		day := dates[0].Format(time.DateOnly)
		ann.post(t, "Meetups.Create", object{
			"conversation_id": tribe,
			"title":           rule,
			"recurrence":      rule,
			"zone":            "Europe/Berlin",
			"starts":          day + "T19:00",
			"ends":            day + "T20:00",
		})
		for _, date := range dates {
			want = append(want, date.Format("2006-01-02 15:04|")+rule+"||CONFIRMED|\n")
		}
	}
	until(t, func() error { // The membership reaches the user asynchronously.
		_, err := ann.try(t, "Calendars.Open", object{"tribe_id": tribe})
		return err
	})
	url := s.url(ann.post(t, "Calendars.List", object{}).list("calendars")[0]["path"].(string))
	slices.Sort(want)
	if got := slices.Sorted(strings.Lines(khal(t, url, onOrAfter(2, 1, time.Monday)))); !slices.Equal(got, want) {
		t.Errorf("khal reads\n%s\nwant\n%s", got, want)
	}
}

// khal returns the events that khal lists in a calendar, for 100 days from a date.
func khal(t *testing.T, url string, from time.Time) string {
	dir := t.TempDir()
	_, _, body := get(t, url)
	must(t, os.WriteFile(filepath.Join(dir, "kith.ics"), body, 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "config"), fmt.Appendf(nil, `[calendars]
[[kith]]
path = %[1]s/events
[sqlite]
path = %[1]s/khal.db
[locale]
local_timezone = Europe/Berlin
default_timezone = Europe/Berlin
timeformat = %%H:%%M
dateformat = %%Y-%%m-%%d
longdateformat = %%Y-%%m-%%d
datetimeformat = %%Y-%%m-%%d %%H:%%M
longdatetimeformat = %%Y-%%m-%%d %%H:%%M
`, dir), 0o600))
	run := func(args ...string) string {
		cmd := exec.Command("khal", append([]string{"-c", filepath.Join(dir, "config")}, args...)...)
		cmd.Env = append(os.Environ(), "PYTHONUTF8=1")
		return output(t, cmd)
	}
	run("import", "--batch", filepath.Join(dir, "kith.ics"))
	listed := run("list", "--day-format", "", "--format", "{start}|{title}|{location}|{status}|{description}", from.Format(time.DateOnly), "100d")
	return strings.ReplaceAll(listed, " |", "|") // khal prints a space after the status.
}

func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd.Path, err, &complaints)
	}
	return string(out)
}

func TestCalendar_IsSecretAndRateLimited(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := defaultServer.node(t)
	ann := s.people("plain", "ann")[0]
	o := newTestMeetup(t, ann, object{})
	open := func() string {
		until(t, func() error { // The membership reaches the user asynchronously.
			_, err := ann.try(t, "Calendars.Open", object{"tribe_id": o.tribe})
			return err
		})
		return s.url(ann.post(t, "Calendars.List", object{}).list("calendars")[0]["path"].(string))
	}
	old, url := open(), open()
	tribeAt := strings.LastIndex(url, "/") + 20
	for _, wrong := range []string{
		old,
		url[:tribeAt] + "zz" + url[tribeAt+2:],
		strings.TrimSuffix(url, ".ics"),
		s.url("/calendar/" + strings.Repeat("_", 48) + ".ics"),
		s.url("/calendar/"),
	} {
		if status, _, body := get(t, wrong); status != http.StatusNotFound || !strings.Contains(string(body), "calendar_not_found") {
			t.Errorf("%s: status %d with %s, want 404", wrong, status, body)
		}
	}
	_, header, _ := get(t, url)
	req, err := http.NewRequest(http.MethodGet, url, nil)
	must(t, err)
	req.Header.Set("If-None-Match", header.Get("ETag"))
	var statuses []int
	for range 40 {
		resp, err := httpClient.Do(req)
		must(t, err)
		_, err = readAll(resp)
		must(t, err)
		statuses = append(statuses, resp.StatusCode)
	}
	if statuses[0] != http.StatusNotModified || slices.Index(statuses, http.StatusTooManyRequests) < 19 {
		t.Errorf("a program that asks all the time gets %v, want 304 and then 429", statuses)
	}
	ann.post(t, "Meetups.Mine", object{}) // The calendar's rate limit does not affect its owner.
}
