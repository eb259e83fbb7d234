package server_test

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

	"kith.example/internal/server/servertest"
)

// publicTribe is a tribe with a public page, together with its owner's client.
type publicTribe struct {
	httpClient
	id, path string
}

func (p httpClient) createTribe(name, more string) publicTribe {
	id := p.call("Tribes.Create", `{"request_id":"%d","name":%q,"visibility":"PUBLIC"%s}`, time.Now().UnixNano(), name, more).Field("conversation_id")
	return publicTribe{p, id, "/t/" + id}
}

func (w publicTribe) post(readers, content string) (seq string) {
	return w.call("Messages.Send", `{"conversation_id":%s,"readers":{"kind":%q},"content":%s}`, w.id, readers, content).Field("seq")
}

func (w publicTribe) postText(readers, text string) (seq string) {
	return w.post(readers, fmt.Sprintf(`{"text":{"text":%q}}`, text))
}

// structuredData returns a page's JSON-LD data for search engines.
func structuredData(t *testing.T, a servertest.Response) (things []map[string]any) {
	t.Helper()
	_, rest, _ := strings.Cut(a.Text, `<script type="application/ld+json">`)
	text, _, _ := strings.Cut(rest, "</script>")
	must(t, json.Unmarshal([]byte(text), &things))
	return things
}

func TestPublicPages_ShowOnlyPublicContent(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	owner := s.clientFor(t, "ann-4471")
	web := s.anonymousClient(t)
	owner.call("Profiles.Change", `{"first_name":"Ann","last_name":"Orlova"}`)
	cover := owner.upload(jpegWithMetadata(t, "a"), "")
	photo := owner.upload(jpegWithMetadata(t, "b"), "")
	inner := owner.upload(jpegWithMetadata(t, "c"), "")
	w := owner.createTribe("Paddlers", fmt.Sprintf(`,"description":"We paddle.","cover":%q`, cover))
	public := w.post("PUBLIC", fmt.Sprintf(`{"image":{"media":{"ref":%q},"caption":"The caves are open"}}`, photo))
	private := w.post("MEMBERS", fmt.Sprintf(`{"image":{"media":{"ref":%q},"caption":"The key is under the mat"}}`, inner))
	paper := owner.upload([]byte("minutes"), "")
	filed := w.post("PUBLIC", fmt.Sprintf(`{"file":{"media":{"ref":%q}}}`, paper))
	owner.call("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"A remark"}}}`,
		owner.call("Comments.Open", `{"conversation_id":%s,"seq":%s}`, w.id, public).Field("conversation_id"))

	page := web.request("GET", w.path, nil).Want(t, 200, "The caves are open").Want(t, 200, "Ann Orlova").
		WantNot(t, "under the mat", inner, "ann-4471", "A remark", paper)
	page.Want(t, 200, `<meta property="og:image" content="`+s.HTTPURL()+w.path+"/"+cover+`">`).
		Want(t, 200, `<link rel="canonical" href="`+s.HTTPURL()+w.path+`">`)
	if policy := page.Header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "script") {
		t.Errorf("the policy is %q, want one without scripts", policy)
	}
	web.request("GET", regexp.MustCompile(`/t/page-\w+\.css`).FindString(page.Text), nil).Want(t, 200, "color-scheme")
	web.request("GET", w.path, nil, "If-None-Match", page.Header.Get("ETag")).Want(t, 304, "")
	web.request("GET", w.path, nil, "Accept-Language", "de, ru-RU;q=0.8, en;q=0.5").Want(t, 200, "Вступить")
	web.request("GET", w.path+"/"+cover, nil).Want(t, 200, "\xFF\xD8")
	shown := web.request("GET", w.path+"/"+public+"/"+photo, nil).Want(t, 200, "\xFF\xD8")
	for _, path := range []string{private, private + "/" + inner, public + "/" + inner, inner, filed + "/" + paper} {
		web.request("GET", w.path+"/"+path, nil).Want(t, 404, "")
	}

	owner.call("Privacy.Set", `{"act":"CREDIT","audience":"FRIENDS"}`)
	web.request("GET", w.path+"/"+public, nil).Want(t, 200, "A member").WantNot(t, "Orlova")
	owner.call("Posts.Change", `{"conversation_id":%s,"seq":%s,"readers":{"kind":"MEMBERS"}}`, w.id, public)
	web.request("GET", w.path, nil, "If-None-Match", page.Header.Get("ETag")).Want(t, 200, "").WantNot(t, "caves")
	web.request("GET", w.path+"/"+public+"/"+photo, nil, "If-None-Match", shown.Header.Get("ETag")).Want(t, 404, "")
}

func TestPublicPages_PrivateLooksLikeMissing(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	web := s.anonymousClient(t)
	cover := ann.upload(jpegWithMetadata(t, ""), "")
	paths := []string{"/t//", "/t/0", "/t/1/2/3", "/t/x", "/t/99999999999999999999", "/t/" + s.createGroup(t)}
	for name, ends := range map[string][2]string{
		"Listed": {"Tribes.Change", `,"visibility":"LISTED"`}, "Hidden": {"Tribes.Change", `,"visibility":"HIDDEN"`}, "Dissolved": {"Tribes.Dissolve", ""},
	} {
		w := ann.createTribe(name, fmt.Sprintf(`,"cover":%q`, cover))
		post := w.path + "/" + w.postText("PUBLIC", "hello")
		web.request("GET", post, nil).Want(t, 200, "hello")
		ann.call(ends[0], `{"conversation_id":%s%s}`, w.id, ends[1])
		paths = append(paths, w.path, post, w.path+"/"+cover)
	}
	own := publicTribe{httpClient: ann, id: ann.call("Pages.Open", `{}`).Field("conversation_id")}
	paths = append(paths, "/t/"+own.id+"/"+own.postText("PUBLIC", "on my page"))
	missing := web.request("GET", "/t/12345", nil).Want(t, 404, "noindex")
	missing.Header.Del("Date")
	for _, path := range paths {
		got := web.request("GET", path, nil)
		got.Header.Del("Date")
		if got.StatusCode != 404 || got.Text != missing.Text || fmt.Sprint(got.Header) != fmt.Sprint(missing.Header) {
			t.Errorf("%s is %d %v, want the same as a tribe that does not exist: %v", path, got.StatusCode, got.Header, missing.Header)
		}
	}
}

func TestPublicPages_EscapeUserText(t *testing.T) {
	t.Parallel()
	const attack = `"'></title></script><script>alert(1)</script><img src=x onerror=alert(1)>`
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	ann.call("Profiles.Change", `{"first_name":%q}`, attack[:40])
	w := ann.createTribe(attack, fmt.Sprintf(`,"description":%q,"rules":%q`, attack, attack))
	seq := w.post("PUBLIC", fmt.Sprintf(`{"post":{"link":{"url":"https://bank.example@evil.example/"},"items":[{"image":{"media":{"ref":"https://tracker.example/a.png"}}}],"text":{"text":%q,"entities":[
		{"type":"link","length":2,"value":"mailto:a@evil.example"},{"type":"link","offset":2,"length":2,"value":"https://bank.example@evil.example/"},
		{"type":"link","offset":5,"length":2,"value":"https://good.example/\"onclick=\"x"},{"type":"link","offset":6,"length":1,"value":"https://overlaps.example"},
		{"type":"spoiler","offset":10,"length":6},{"type":"link","offset":10,"length":6,"value":"https://butler.example"}]}}}`,
		"🛶ab here butler "+attack+" https://tides.example/a?b=1&c=2."))
	for _, path := range []string{w.path, w.path + "/" + seq} {
		page := s.anonymousClient(t).request("GET", path, nil).
			WantNot(t, "<script>", "<img src=x", "butler", "evil.example", "tracker.example", `"onclick`, "overlaps")
		page.Want(t, 200, `<a href="https://tides.example/a?b=1&amp;c=2" rel="nofollow ugc noopener">`).
			Want(t, 200, `noopener">he</a>re`).Want(t, 200, html.EscapeString(attack))
		if n := strings.Count(page.Text, "</script>"); n != 1 || len(structuredData(t, page)) != 1 {
			t.Errorf("%s has %d ends of scripts, want that of its data", path, n)
		}
	}
}

func TestPublicPages_MeetupOmitsAddressAndAttendees(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	w := s.clientFor(t, "ann").createTribe("Paddlers", "")
	bob := s.clientFor(t, "bob")
	day := time.Now().AddDate(0, 0, 9).Format(time.DateOnly)
	announce := func(title, readers string) string {
		return w.call("Meetups.Create", `{"conversation_id":%s,"title":%q,"starts":"%sT07:30","ends":"%[3]sT11:00","zone":"Asia/Hong_Kong",
			"area":"881fb46625fffff","address":"Slipway 7","seats":3,"readers":{"kind":%q}}`, w.id, title, day, readers).Field("seq")
	}
	seq, _ := announce("Dawn paddle", "PUBLIC"), announce("Committee", "MEMBERS")
	bob.call("Profiles.Change", `{"first_name":"Robert"}`)
	bob.call("Groups.Join", `{"conversation_id":%s}`, w.id)
	bob.call("Meetups.Answer", `{"conversation_id":%s,"seq":%s,"state":"GOING"}`, w.id, seq)
	for _, path := range []string{w.path, w.path + "/" + seq} {
		things := structuredData(t, s.anonymousClient(t).request("GET", path, nil).Want(t, 200, "Spots left: 2").WantNot(t, "Slipway", "Robert", "Committee"))
		if event := things[len(things)-1]; event["@type"] != "Event" || event["startDate"] != day+"T07:30:00+08:00" ||
			!strings.Contains(fmt.Sprint(event["location"]), "latitude:48.8") {
			t.Errorf("%s tells search engines %v, want the event with its time and its area", path, event)
		}
	}
}

func TestPublicPages_PaginateAndRateLimit(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	w := s.clientFor(t, "ann").createTribe("Paddlers", "")
	web := s.anonymousClient(t)
	for i := range 25 {
		w.postText("PUBLIC", fmt.Sprint("post number ", i))
	}
	web.request("GET", "/robots.txt", nil).Want(t, 200, "Allow: /t/\n")
	posts, pages := 0, 0
	for next := []string{"", w.path}; next != nil && pages < 9; pages++ {
		page := web.request("GET", next[1], nil).Want(t, 200, "")
		posts = posts + strings.Count(page.Text, "post number")
		next = regexp.MustCompile(`rel="next" href="([^"]+)"`).FindStringSubmatch(page.Text)
	}
	if posts != 25 || pages != 3 {
		t.Errorf("%d pages have %d posts, want 3 and 25", pages, posts)
	}
	web.request("GET", w.path+"?after=%3Cb%3E", nil).Want(t, 404, "")
	for range 200 {
		if got := web.request("GET", "/t/1", nil); got.StatusCode == 429 && got.Header.Get("Retry-After") != "" {
			return
		}
	}
	t.Error("200 requests in a row were answered")
}

func TestPublicPages_SitemapListsOnlyPublicTribes(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	web := s.anonymousClient(t)
	ann := s.clientFor(t, "ann")
	web.request("GET", "/t/", nil).Want(t, 200, "No public tribes yet.")
	others := []string{ann.call("Channels.Create", `{"request_id":"c","name":"News","public":true}`).Field("conversation_id")}
	for name, ends := range map[string][2]string{
		"Listed": {"Tribes.Change", `,"visibility":"LISTED"`}, "Hidden": {"Tribes.Change", `,"visibility":"HIDDEN"`}, "Dissolved": {"Tribes.Dissolve", ""},
	} {
		w := ann.createTribe(name, "")
		ann.call(ends[0], `{"conversation_id":%s%s}`, w.id, ends[1])
		others = append(others, w.id)
	}
	var public []publicTribe
	for i := range 22 {
		public = append(public, s.clientFor(t, fmt.Sprint("owner", i)).createTribe(fmt.Sprint("Tribe ", i), `,"description":"<b>bold</b>"`))
	}
	s.AwaitSettled()
	web.request("GET", "/robots.txt", nil).Want(t, 200, "Allow: /sitemap.xml\n").Want(t, 200, "Sitemap: "+s.HTTPURL()+"/sitemap.xml\n")
	sitemap := web.request("GET", "/sitemap.xml", nil).WantNot(t, others...)
	listed := ""
	for next := []string{"", "/t/"}; next != nil; {
		page := web.request("GET", next[1], nil).Want(t, 200, "Public tribes").WantNot(t, others...).WantNot(t, "<b>bold", "noindex")
		listed = listed + page.Text
		next = regexp.MustCompile(`rel="next" href="([^"]+)"`).FindStringSubmatch(page.Text)
	}
	for _, w := range public {
		sitemap.Want(t, 200, "<loc>"+s.HTTPURL()+w.path+"</loc>")
		if strings.Count(listed, `href="`+w.path+`"`) != 1 {
			t.Errorf("the list does not have %s once", w.path)
		}
	}
	web.request("GET", "/t/?after=%3Cb%3E", nil).Want(t, 404, "")
}

func TestPublicPages_ArePerTenantAndOptional(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.club.profile=bench", "tenants.club.sign_in.url=https://club.example",
		"tenants.shy.profile=bench", "tenants.shy.policy.public_pages=false", "tenants.shy.sign_in.url=https://shy.example")
	found := func(tenant string) publicTribe {
		text, err := s.Token(tenant, "ann", "phone", time.Now())
		must(t, err)
		return httpClient{t, s.HTTPURL(), bearer(text)}.createTribe("Of "+tenant, "")
	}
	demo := found("demo")
	club := found("club")
	shy := found("shy")
	web := s.anonymousClient(t)
	at := func(host, path string) int {
		req, err := http.NewRequest("GET", s.HTTPURL()+path, nil)
		must(t, err)
		req.Host = host
		req.Close = true
		resp, err := servertest.HTTPClient.Do(req)
		must(t, err)
		must(t, resp.Body.Close())
		return resp.StatusCode
	}
	web.request("GET", demo.path, nil).Want(t, 200, "Of demo")
	web.request("GET", shy.path, nil).Want(t, 404, "")
	list, sitemap, page := at("shy.example", "/t/"), at("shy.example", "/sitemap.xml"), at("shy.example", shy.path)
	if list != 404 || sitemap != 404 || page != 404 {
		t.Errorf("without public pages the list is %d, the sitemap %d and a tribe %d; want 404", list, sitemap, page)
	}
	if own, other := at("club.example", club.path), at("club.example", demo.path); own != 200 || other != 404 {
		t.Errorf("at its host name a tenant's tribe is %d, and that of another %d; want 200 and 404", own, other)
	}
}

func TestPublicPages_OmitCommentImages(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	w := s.clientFor(t, "ann").createTribe("Paddlers", "")
	thread := w.call("Comments.Open", `{"conversation_id":%s,"seq":%s}`, w.id, w.postText("PUBLIC", "hello")).Field("conversation_id")
	photo := w.upload(jpegWithMetadata(t, ""), "")
	seq := w.call("Messages.Send", `{"conversation_id":%s,"content":{"image":{"media":{"ref":%q}}}}`, thread, photo).Field("seq")
	s.anonymousClient(t).request("GET", "/t/"+thread+"/"+seq+"/"+photo, nil).Want(t, 404, "")
}

func TestPublicPages_OmitLargeImageWithoutThumbnail(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	pixels := image.NewNRGBA(image.Rect(0, 0, 1400, 1400))
	file := &bytes.Buffer{}
	copy(pixels.Pix, randomBytes(len(pixels.Pix)))
	must(t, (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(file, pixels))
	w := s.clientFor(t, "ann").createTribe("Paddlers", "")
	photo := w.upload(file.Bytes(), "")
	path := w.path + "/" + w.post("PUBLIC", fmt.Sprintf(`{"image":{"media":{"ref":%q}}}`, photo)) + "/" + photo
	whole := s.anonymousClient(t).request("HEAD", path, nil)
	small := s.anonymousClient(t).request("HEAD", path+"?size=small", nil)
	if whole.StatusCode != 404 || small.StatusCode != 200 {
		t.Errorf("the image is %d and its small thumbnail %d, want 404 and 200", whole.StatusCode, small.StatusCode)
	}
}

// The original author of a forwarded post has not agreed to publish it.
func TestPublicPages_OmitForwardedPosts(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	w := ann.createTribe("Paddlers", "")
	group := ann.call("Groups.Create", `{"request_id":"group","name":"Crew"}`).Field("conversation_id")
	said := ann.call("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":"I owe money"}}}`, group).Field("seq")
	ann.call("Messages.Forward", `{"conversation_id":%s,"seqs":[%s],"to_conversation_id":%s}`, group, said, w.id)
	seq := regexp.MustCompile(`"seq": ?(\d+)`).FindStringSubmatch(ann.call("Posts.List", `{"conversation_id":%s}`, w.id).Text)[1]
	ann.call("Posts.Change", `{"conversation_id":%s,"seq":%s,"readers":{"kind":"PUBLIC"}}`, w.id, seq)
	s.anonymousClient(t).request("GET", w.path, nil).Want(t, 200, "").WantNot(t, "I owe")
	s.anonymousClient(t).request("GET", w.path+"/"+seq, nil).Want(t, 404, "")
}
