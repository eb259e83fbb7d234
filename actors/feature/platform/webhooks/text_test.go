package webhooks

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/entitytest"
)

// The requests of package entitytest are recursive, and have no (user_text) options.
func TestText_UnclassifiedFieldPreventsStart(t *testing.T) {
	_, err := entity.NewIn(entitytest.Package, entitytest.Feature(), Feature)
	got := fmt.Sprint(err)
	want := "Counters.Do: the field " + entitytest.Package + ".Rewrite.text in test/entitytest/counters.proto " +
		"is not classified for the pre-send check; write [(kith.v1.user_text) = SHARED]"
	if strings.Count(got, want) != 1 || strings.Contains(got, "_id in ") {
		t.Errorf("NewIn = %s\nwant no ID fields, and once: %s", got, want)
	}
}

func TestText_AlbumItemsFormOneAlbum(t *testing.T) {
	items := []*pb.Album_Item{
		{Type: &pb.Album_Item_Image{Image: &pb.Image{Caption: "one"}}},
		{Type: &pb.Album_Item_Video{Video: &pb.Video{Caption: "two"}}},
	}
	texts := textsOf(&pb.AddToAlbumRequest{RequestId: "r", Items: items}, "", 0)
	want := &pb.Album{Items: items, Caption: "one\ntwo"}
	if got := sharedChecks(texts); len(got) != 1 || !proto.Equal(got[0].Content.GetAlbum(), want) {
		t.Errorf("sharedChecks = %v, want the album %v", got, want)
	}
}
