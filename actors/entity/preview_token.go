package entity

import (
	"encoding/base64"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// previewTokenPrefix tells a token of Keys.PreviewToken from a JWT and from a server key.
const previewTokenPrefix = "preview_"

// FormatPreviewToken encodes a grant, whose strings must be valid UTF-8.
func FormatPreviewToken(grant *pb.PreviewGrant) string {
	data, _ := proto.Marshal(grant) // It cannot fail.
	return previewTokenPrefix + base64.RawURLEncoding.EncodeToString(data)
}

// ParsePreviewToken decodes a token without verifying it. ok is false for another kind of token, and the grant is nil
// for a malformed one.
func ParsePreviewToken(token string) (grant *pb.PreviewGrant, ok bool) {
	encoded, ok := strings.CutPrefix(token, previewTokenPrefix)
	if !ok {
		return nil, false
	}
	grant = &pb.PreviewGrant{}
	data, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || proto.Unmarshal(data, grant) != nil || !ValidUserID(grant.UserId) || !ValidDevice(grant.DeviceId) {
		return nil, true
	}
	return grant, true
}
