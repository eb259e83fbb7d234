package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"image"
	"image/png"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"
)

// nobody asks without a token.
func (s *served) nobody(t *testing.T) sharer { return sharer{t: t, url: s.HTTPURL()} }

// A window is a public tribe that its owner shows to the web.
type window struct {
	sharer
	id, path string
}

func (p sharer) founds(name, more string) window {
	id := p.calls("Tribes.Create", `{"request_id":"%d","name":%q,"visibility":"PUBLIC"%s}`, time.Now().UnixNano(), name, more).field("conversation_id")
	return window{p, id, "/t/" + id}
}

func (w window) posts(readers, content string) (seq string) {
	return w.calls("Messages.Send", `{"conversation_id":%s,"readers":{"kind":%q},"content":%s}`, w.id, readers, content).field("seq")
}

func (w window) says(readers, text string) (seq string) {
	return w.posts(readers, fmt.Sprintf(`{"text":{"text":%q}}`, text))
}

func (a answer) lacks(t *testing.T, secrets ...string) answer {
	t.Helper()
	for _, secret := range secrets {
		if strings.Contains(a.text, secret) {
			t.Errorf("%s has %q", a.Request.URL.Path, secret)
		}
	}
	return a
}

// data returns what a page tells search engines.
func (a answer) data(t *testing.T) (things []map[string]any) {
	t.Helper()
	_, rest, _ := strings.Cut(a.text, `<script type="application/ld+json">`)
	text, _, _ := strings.Cut(rest, "</script>")
	must(t, json.Unmarshal([]byte(text), &things))
	return things
}

func TestThePageOfATribeHasOnlyWhatIsPublicNow(t *testing.T) {
	s := serve(t, t.TempDir())
	owner, web := s.sharer(t, "ann-4471"), s.nobody(t)
	owner.calls("Profiles.Change", `{"first_name":"Ann","last_name":"Orlova"}`)
	cover, photo, inner := owner.uploads(snapshot(t, "a"), ""), owner.uploads(snapshot(t, "b"), ""), owner.uploads(snapshot(t, "c"), "")
	w := owner.founds("Paddlers", fmt.Sprintf(`,"description":"We paddle.","cover":%q`, cover))
	public := w.posts("PUBLIC", fmt.Sprintf(`{"image":{"media":{"ref":%q},"caption":"The caves are open"}}`, photo))
	private := w.posts("MEMBERS", fmt.Sprintf(`{"image":{"media":{"ref":%q},"caption":"The key is under the mat"}}`, inner))
	paper := owner.uploads([]byte("minutes"), "")
	filed := w.posts("PUBLIC", fmt.Sprintf(`{"file":{"media":{"ref":%q}}}`, paper))
	owner.calls("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"A remark"}}}`,
		owner.calls("Comments.Open", `{"conversation_id":%s,"seq":%s}`, w.id, public).field("conversation_id"))

	page := web.asks("GET", w.path, nil).want(t, 200, "The caves are open").want(t, 200, "Ann Orlova").lacks(t, "under the mat", inner, "ann-4471", "A remark", paper)
	page.want(t, 200, `<meta property="og:image" content="`+s.HTTPURL()+w.path+"/"+cover+`">`).want(t, 200, `<link rel="canonical" href="`+s.HTTPURL()+w.path+`">`)
	if policy := page.Header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "script") {
		t.Errorf("the policy is %q, want one without scripts", policy)
	}
	web.asks("GET", regexp.MustCompile(`/t/page-\w+\.css`).FindString(page.text), nil).want(t, 200, "color-scheme")
	web.asks("GET", w.path, nil, "If-None-Match", page.Header.Get("ETag")).want(t, 304, "")
	web.asks("GET", w.path, nil, "Accept-Language", "de, ru-RU;q=0.8, en;q=0.5").want(t, 200, "Вступить")
	web.asks("GET", w.path+"/"+cover, nil).want(t, 200, "\xFF\xD8")
	shown := web.asks("GET", w.path+"/"+public+"/"+photo, nil).want(t, 200, "\xFF\xD8")
	for _, path := range []string{private, private + "/" + inner, public + "/" + inner, inner, filed + "/" + paper} {
		web.asks("GET", w.path+"/"+path, nil).want(t, 404, "")
	}

	owner.calls("Privacy.Set", `{"act":"CREDIT","audience":"FRIENDS"}`)
	web.asks("GET", w.path+"/"+public, nil).want(t, 200, "A member").lacks(t, "Orlova")
	owner.calls("Posts.Change", `{"conversation_id":%s,"seq":%s,"readers":{"kind":"MEMBERS"}}`, w.id, public)
	web.asks("GET", w.path, nil, "If-None-Match", page.Header.Get("ETag")).want(t, 200, "").lacks(t, "caves")
	web.asks("GET", w.path+"/"+public+"/"+photo, nil, "If-None-Match", shown.Header.Get("ETag")).want(t, 404, "")
}

func TestAllThatIsNotOnTheWebLooksTheSame(t *testing.T) {
	s := serve(t, t.TempDir())
	ann, web := s.sharer(t, "ann"), s.nobody(t)
	cover := ann.uploads(snapshot(t, ""), "")
	paths := []string{"/t//", "/t/0", "/t/1/2/3", "/t/x", "/t/99999999999999999999", "/t/" + s.club(t)}
	for name, ends := range map[string][2]string{
		"Listed": {"Tribes.Change", `,"visibility":"LISTED"`}, "Hidden": {"Tribes.Change", `,"visibility":"HIDDEN"`}, "Dissolved": {"Tribes.Dissolve", ""},
	} {
		w := ann.founds(name, fmt.Sprintf(`,"cover":%q`, cover))
		post := w.path + "/" + w.says("PUBLIC", "hello")
		web.asks("GET", post, nil).want(t, 200, "hello")
		ann.calls(ends[0], `{"conversation_id":%s%s}`, w.id, ends[1])
		paths = append(paths, w.path, post, w.path+"/"+cover)
	}
	own := window{sharer: ann, id: ann.calls("Pages.Open", `{}`).field("conversation_id")}
	paths = append(paths, "/t/"+own.id+"/"+own.says("PUBLIC", "on my page"))
	missing := web.asks("GET", "/t/12345", nil).want(t, 404, "noindex")
	missing.Header.Del("Date")
	for _, path := range paths {
		got := web.asks("GET", path, nil)
		if got.Header.Del("Date"); got.StatusCode != 404 || got.text != missing.text || fmt.Sprint(got.Header) != fmt.Sprint(missing.Header) {
			t.Errorf("%s is %d %v, want the same as a tribe that does not exist: %v", path, got.StatusCode, got.Header, missing.Header)
		}
	}
}

func TestHostileWordsStayWords(t *testing.T) {
	const attack = `"'></title></script><script>alert(1)</script><img src=x onerror=alert(1)>`
	s := serve(t, t.TempDir())
	ann := s.sharer(t, "ann")
	ann.calls("Profiles.Change", `{"first_name":%q}`, attack[:40])
	w := ann.founds(attack, fmt.Sprintf(`,"description":%q,"rules":%q`, attack, attack))
	seq := w.posts("PUBLIC", fmt.Sprintf(`{"post":{"link":{"url":"javascript:alert(1)"},"items":[{"image":{"media":{"ref":"https://tracker.example/a.png"}}}],"text":{"text":%q,"entities":[
		{"type":"link","length":2,"value":"JavaScript:alert(1)"},{"type":"link","offset":2,"length":2,"value":"https://bank.example@evil.example/"},
		{"type":"link","offset":5,"length":2,"value":"https://good.example/\"onclick=\"x"},{"type":"link","offset":6,"length":3,"value":"https://overlaps.example"}]}}}`,
		"🛶ab here "+attack+" https://tides.example/a?b=1&c=2."))
	for _, path := range []string{w.path, w.path + "/" + seq} {
		page := s.nobody(t).asks("GET", path, nil).lacks(t, "<script>", "<img src=x", "avaScript:", "avascript:", "evil.example", "tracker.example", `"onclick`, "overlaps")
		page.want(t, 200, `<a href="https://tides.example/a?b=1&amp;c=2" rel="nofollow ugc noopener">`).want(t, 200, `noopener">he</a>re`).want(t, 200, html.EscapeString(attack))
		if n := strings.Count(page.text, "</script>"); n != 1 || len(page.data(t)) != 1 {
			t.Errorf("%s has %d ends of scripts, want that of its data", path, n)
		}
	}
}

func TestThePageOfAGatheringHasItsAreaButNeitherItsAddressNorItsPeople(t *testing.T) {
	s := serve(t, t.TempDir())
	w, bob := s.sharer(t, "ann").founds("Paddlers", ""), s.sharer(t, "bob")
	day := time.Now().AddDate(0, 0, 9).Format(time.DateOnly)
	announce := func(title, readers string) string {
		return w.calls("Gatherings.Create", `{"conversation_id":%s,"title":%q,"starts":"%sT07:30","ends":"%[3]sT11:00","zone":"Asia/Hong_Kong",
			"area":"881fb46625fffff","address":"Slipway 7","seats":3,"readers":{"kind":%q}}`, w.id, title, day, readers).field("seq")
	}
	seq, _ := announce("Dawn paddle", "PUBLIC"), announce("Committee", "MEMBERS")
	bob.calls("Profiles.Change", `{"first_name":"Robert"}`)
	bob.calls("Groups.Join", `{"conversation_id":%s}`, w.id)
	bob.calls("Gatherings.Answer", `{"conversation_id":%s,"seq":%s,"state":"GOING"}`, w.id, seq)
	for _, path := range []string{w.path, w.path + "/" + seq} {
		things := s.nobody(t).asks("GET", path, nil).want(t, 200, "Free seats: 2").lacks(t, "Slipway", "Robert", "Committee").data(t)
		if event := things[len(things)-1]; event["@type"] != "Event" || event["startDate"] != day+"T07:30:00+08:00" || !strings.Contains(fmt.Sprint(event["location"]), "latitude:48.8") {
			t.Errorf("%s tells search engines %v, want the event with its time and its area", path, event)
		}
	}
}

func TestACrawlerFindsEachPostOnceAndIsSlowedDown(t *testing.T) {
	s := serve(t, t.TempDir())
	w, web := s.sharer(t, "ann").founds("Paddlers", ""), s.nobody(t)
	for i := range 25 {
		w.says("PUBLIC", fmt.Sprint("post number ", i))
	}
	web.asks("GET", "/robots.txt", nil).want(t, 200, "Allow: /t/\n")
	posts, pages := 0, 0
	for next := []string{"", w.path}; next != nil && pages < 9; pages++ {
		page := web.asks("GET", next[1], nil).want(t, 200, "")
		posts, next = posts+strings.Count(page.text, "post number"), regexp.MustCompile(`rel="next" href="([^"]+)"`).FindStringSubmatch(page.text)
	}
	if posts != 25 || pages != 3 {
		t.Errorf("%d pages have %d posts, want 3 and 25", pages, posts)
	}
	web.asks("GET", w.path+"?after=%3Cb%3E", nil).want(t, 404, "")
	for range 200 {
		if got := web.asks("GET", "/t/1", nil); got.StatusCode == 429 && got.Header.Get("Retry-After") != "" {
			return
		}
	}
	t.Error("200 requests in a row were answered")
}

func TestRobotsAreLedToEachTribeOnTheWebAndToNoOther(t *testing.T) {
	s := serve(t, t.TempDir())
	web, ann := s.nobody(t), s.sharer(t, "ann")
	web.asks("GET", "/t/", nil).want(t, 200, "There are no public tribes.")
	others := []string{ann.calls("Channels.Create", `{"request_id":"c","name":"News","public":true}`).field("conversation_id")}
	for name, ends := range map[string][2]string{
		"Listed": {"Tribes.Change", `,"visibility":"LISTED"`}, "Hidden": {"Tribes.Change", `,"visibility":"HIDDEN"`}, "Dissolved": {"Tribes.Dissolve", ""},
	} {
		w := ann.founds(name, "")
		ann.calls(ends[0], `{"conversation_id":%s%s}`, w.id, ends[1])
		others = append(others, w.id)
	}
	var public []window
	for i := range 22 {
		public = append(public, s.sharer(t, fmt.Sprint("owner", i)).founds(fmt.Sprint("Tribe ", i), `,"description":"<b>bold</b>"`))
	}
	s.settled()
	web.asks("GET", "/robots.txt", nil).want(t, 200, "Allow: /sitemap.xml\n").want(t, 200, "Sitemap: "+s.HTTPURL()+"/sitemap.xml\n")
	sitemap, listed := web.asks("GET", "/sitemap.xml", nil).lacks(t, others...), ""
	for next := []string{"", "/t/"}; next != nil; {
		page := web.asks("GET", next[1], nil).want(t, 200, "Public tribes").lacks(t, others...).lacks(t, "<b>bold", "noindex")
		listed, next = listed+page.text, regexp.MustCompile(`rel="next" href="([^"]+)"`).FindStringSubmatch(page.text)
	}
	for _, w := range public {
		if sitemap.want(t, 200, "<loc>"+s.HTTPURL()+w.path+"</loc>"); strings.Count(listed, `href="`+w.path+`"`) != 1 {
			t.Errorf("the list does not have %s once", w.path)
		}
	}
	web.asks("GET", "/t/?after=%3Cb%3E", nil).want(t, 404, "")
}

func TestEachTenantHasItsOwnPagesAndCanDoWithout(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.club.profile=bench", "tenants.club.sign_in.url=https://club.example",
		"tenants.shy.profile=bench", "tenants.shy.policy.public_pages=false", "tenants.shy.sign_in.url=https://shy.example")
	found := func(tenant string) window {
		token := TokenCmd{User: "ann", Tenant: tenant, Device: "phone", TTL: "1h"}
		claims, err := token.claims(s.Config, time.Now())
		must(t, err)
		text, err := mint(s.Config, claims)
		must(t, err)
		return sharer{t, s.HTTPURL(), bearer(text)}.founds("Of "+tenant, "")
	}
	demo, club, shy, web := found("demo"), found("club"), found("shy"), s.nobody(t)
	at := func(host, path string) int {
		req, err := http.NewRequest("GET", s.HTTPURL()+path, nil)
		must(t, err)
		req.Host, req.Close = host, true
		resp, err := http.DefaultClient.Do(req)
		must(t, err)
		must(t, resp.Body.Close())
		return resp.StatusCode
	}
	web.asks("GET", demo.path, nil).want(t, 200, "Of demo")
	web.asks("GET", shy.path, nil).want(t, 404, "")
	if list, sitemap, page := at("shy.example", "/t/"), at("shy.example", "/sitemap.xml"), at("shy.example", shy.path); list != 404 || sitemap != 404 || page != 404 {
		t.Errorf("without public pages the list is %d, the sitemap %d and a tribe %d; want 404", list, sitemap, page)
	}
	if own, other := at("club.example", club.path), at("club.example", demo.path); own != 200 || other != 404 {
		t.Errorf("at its host name a tenant's tribe is %d, and that of another %d; want 200 and 404", own, other)
	}
}

func TestThePicturesOfCommentsAreNotOnTheWeb(t *testing.T) {
	s := serve(t, t.TempDir())
	w := s.sharer(t, "ann").founds("Paddlers", "")
	thread, photo := w.calls("Comments.Open", `{"conversation_id":%s,"seq":%s}`, w.id, w.says("PUBLIC", "hello")).field("conversation_id"), w.uploads(snapshot(t, ""), "")
	seq := w.calls("Messages.Send", `{"conversation_id":%s,"content":{"image":{"media":{"ref":%q}}}}`, thread, photo).field("seq")
	s.nobody(t).asks("GET", "/t/"+thread+"/"+seq+"/"+photo, nil).want(t, 404, "")
}

func TestALargePictureWithoutAThumbnailIsNotOnTheWeb(t *testing.T) {
	s := serve(t, t.TempDir())
	pixels, file := image.NewNRGBA(image.Rect(0, 0, 1400, 1400)), &bytes.Buffer{}
	copy(pixels.Pix, noise(len(pixels.Pix)))
	must(t, (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(file, pixels))
	w := s.sharer(t, "ann").founds("Paddlers", "")
	photo := w.uploads(file.Bytes(), "")
	path := w.path + "/" + w.posts("PUBLIC", fmt.Sprintf(`{"image":{"media":{"ref":%q}}}`, photo)) + "/" + photo
	if whole, small := s.nobody(t).asks("HEAD", path, nil), s.nobody(t).asks("HEAD", path+"?size=small", nil); whole.StatusCode != 404 || small.StatusCode != 200 {
		t.Errorf("the picture is %d and its small thumbnail %d, want 404 and 200", whole.StatusCode, small.StatusCode)
	}
}

// Pages have no label for words that are forwarded or generated, so these must not get there.
func TestAForwardedPostIsNotOnTheWeb(t *testing.T) {
	s := serve(t, t.TempDir())
	ann := s.sharer(t, "ann")
	w := ann.founds("Paddlers", "")
	group := ann.calls("Groups.Create", `{"request_id":"group","name":"Crew"}`).field("conversation_id")
	said := ann.calls("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"I owe money"}}}`, group).field("seq")
	ann.calls("Messages.Forward", `{"conversation_id":%s,"seqs":[%s],"to_conversation_id":%s}`, group, said, w.id)
	seq := regexp.MustCompile(`"seq": ?(\d+)`).FindStringSubmatch(ann.calls("Posts.List", `{"conversation_id":%s}`, w.id).text)[1]
	ann.calls("Posts.Change", `{"conversation_id":%s,"seq":%s,"readers":{"kind":"PUBLIC"}}`, w.id, seq)
	s.nobody(t).asks("GET", w.path, nil).want(t, 200, "").lacks(t, "I owe")
	s.nobody(t).asks("GET", w.path+"/"+seq, nil).want(t, 404, "")
}
