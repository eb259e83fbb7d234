package media

import (
	"errors"
	"strings"
	"testing"
)

func ebml(id int, parts ...string) string {
	body := strings.Join(parts, "")
	return strings.TrimLeft(numbers(id), "\x00") + numbers(1<<28|len(body)) + body
}

// unsized returns an element of unknown size, as MediaRecorder writes them.
func unsized(id int, parts ...string) string {
	return numbers(id, 0x01ffffff, -1) + strings.Join(parts, "")
}

var (
	ebmlHead   = ebml(webmHead, ebml(0x4282, "webm"))
	ebmlTracks = ebml(webmTracks, // video with a name, and subtitles
		ebml(webmTrack, ebml(webmTrackNumber, "\x01"), ebml(webmTrackType, "\x01"), ebml(0x536e, canary)),
		ebml(webmTrack, ebml(webmTrackNumber, "\x02"), ebml(webmTrackType, "\x11")))
	ebmlFrame = ebml(webmSimpleBlock, "\x81", zeros(3), pixels)
	ebmlTags  = ebml(webmTags, canary)
)

func TestMatroska_KeepsOnlyVideoAndAudio(t *testing.T) {
	cluster := ebml(webmCluster, ebmlFrame)
	live := unsized(webmCluster, ebmlFrame)
	whole := ebml(webmSegment, ebmlTracks, ebmlTags, ebml(webmCluster, ebmlFrame, ebml(webmSimpleBlock, "\x81", zeros(20))))
	for name, segment := range map[string]string{
		"tags before and after":   ebml(webmSegment, ebmlTags, ebmlTracks, cluster, ebmlTags),
		"a live recording":        unsized(webmSegment, ebmlTracks, live, ebmlTags, live, live, ebmlTags),
		"title and application":   ebml(webmSegment, ebml(webmInfo, ebml(0x7ba9, canary), ebml(webmWritingApp, canary)), ebmlTracks),
		"attachments and padding": ebml(webmSegment, ebmlTracks, ebml(webmAttachments, canary), ebml(webmChapters, canary), ebml(webmVoid, canary), cluster),
		"subtitles": ebml(webmSegment, ebmlTracks, ebml(webmCluster, ebml(webmSimpleBlock, "\x82", canary),
			ebml(webmBlockGroup, ebml(webmBlock, "\x82", canary)), ebml(webmBlockGroup, ebml(webmBlock, "\x81", pixels)))),
		"a trailer":                  whole + canary,
		"a live recording's trailer": unsized(webmSegment, ebmlTracks, live) + fileType + canary,
		"two segments":               unsized(webmSegment, ebmlTracks, live) + ebmlHead + whole,
		"truncated":                  whole[:len(whole)-5],
	} {
		wantOnlyPixels(t, name, ebmlHead+segment)
	}
}

func TestMatroska_RejectsMalformedFiles(t *testing.T) {
	for name, children := range map[string]string{
		"no tracks":                  ebmlTags,
		"a block beyond its cluster": ebmlTracks + ebml(webmCluster, ebmlFrame[:8]) + ebmlTags,
		"a block of no track":        ebmlTracks + ebml(webmCluster, ebml(webmSimpleBlock, "\x83")),
		"cues of unknown size":       ebmlTracks + unsized(webmCues, ebmlTags),
		"endless elements":           ebmlTracks + strings.Repeat("\xec\x80", maxElements/storedElementCost),
	} {
		if _, err := cleanVideo(t, []byte(ebmlHead+ebml(webmSegment, children))); !errors.Is(err, ErrUncleanable) {
			t.Errorf("%s: error = %v, want ErrUncleanable", name, err)
		}
	}
}
