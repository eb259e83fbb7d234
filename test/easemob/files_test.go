package easemob_test

import (
	"crypto/rand"
	"image"
	"image/png"
	"strings"
	"testing"
)

func (a *app) upload(content string) reply {
	a.t.Helper()
	body := "--cut\r\nContent-Disposition: form-data; name=\"file\"; filename=\"/tmp/upload\"\r\n\r\n" + content + "\r\n--cut--\r\n"
	return a.rest("POST chatfiles", body, "Content-Type", "multipart/form-data; boundary=cut")
}

// See message_download.html.
func TestFiles(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.max_file_bytes=300000")
	a.users("ann", "bob")
	content := strings.Repeat("x", 300_000)
	file := a.upload(content).want(200, `{"entities":[{"type":"chatfile"}]}`).get("entities.0.uuid")
	if got := a.rest("GET chatfiles/"+file, "").want(200, "").Text; got != content {
		t.Errorf("downloaded %d bytes, want the %d that were uploaded", len(got), len(content))
	}
	for _, kind := range []string{"file", "audio"} { // Unplayable audio becomes a document.
		id := a.send("users", "bob", `"from":"ann","type":"`+kind+`","body":{"filename":"a.amr","uuid":"`+file+`"}`)
		a.wantLast("bob", id, `"by":"ann","body":{"content":{"file":{"name":"a.amr","media":{"bytes":300000}}}}`)
	}

	var photo strings.Builder
	noise := image.NewGray(image.Rect(0, 0, 800, 300)) // A blank image would be too small for a thumbnail.
	rand.Read(noise.Pix)
	must(t, png.Encode(&photo, noise))
	uploaded := a.upload(photo.String()).want(200, "")
	ref := uploaded.get("entities.0.uuid")
	url := uploaded.get("uri") + "/" + ref
	group := a.native("bob", "Groups.Create", `{"request_id":"1","name":"Team"}`).get("conversation_id")
	id := a.send("chatgroups", group, `"type":"img","body":{"url":"`+url+`"}`)
	a.wantLast("bob", id, `"body":{"system":true,"content":{"image":{"width":800,"media":{"ref":"`+ref+`"}}}}`)
	a.native("bob", "Files.Link", `{"file":{"ref":"`+ref+`","conversation_id":`+group+`,"seq":`+strings.TrimLeft(id[len(group):], "0")+`}}`).want(200, "")
	a.history()[id].want(200, `{"payload":{"bodies":[{"url":"`+url+`"}]}}`)
	thumbnail, _, err := image.DecodeConfig(strings.NewReader(a.rest("GET chatfiles/"+ref, "", "thumbnail", "true").Text))
	if err != nil || thumbnail.Width >= 800 {
		t.Errorf("the thumbnail is %d px wide: %v", thumbnail.Width, err)
	}

	a.upload(content+"x").want(413, "")
	a.rest("POST chatfiles", "{}").want(400, `{"error_description":"file must be provided."}`)
	a.rest("GET chatfiles/nothing", "").want(404, `{"error":"entity_not_found"}`)
	a.withToken("").rest("GET chatfiles/"+file, "").want(401, "")
	a.neighbor("other").rest("GET chatfiles/"+file, "").want(404, "")
}
