package publicpages

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/service/files"
)

const (
	// inviteTimeout limits the lookups of one preview.
	inviteTimeout = 10 * time.Second
	// maxInvitePhotoBytes fits any small thumbnail. The response has no photo if it is larger.
	maxInvitePhotoBytes = 512 << 10
)

// Answer implements httpapi.Handler for InvitePreviews.Get. It is an API method rather than a page, so that the link's
// token stays out of URLs and the logs of proxies.
func (s *Service) Answer(from *httpapi.RequestInfo, message proto.Message) (proto.Message, error) {
	req := message.(*pb.GetInvitePreviewRequest)
	network := ratelimit.SiteOf(from.From)
	if s.visitors.Take(visitorKey{address: network}, pageRate, s.now()) > 0 {
		return nil, errTooManyInvitePreviews
	}
	sites := s.Sites(from.Host)
	if tenant, found := s.Tenant(req.Tenant); found && req.Tenant != "" {
		sites = []Site{{Tenant: tenant}}
	}
	ctx, cancel := context.WithTimeout(context.Background(), inviteTimeout)
	defer cancel()
	for _, site := range sites {
		visitor := ratelimit.AnonymousCaller(site.Tenant, network.Addr())
		invitation := &pb.SignUpInvitation{Link: req.Link, ConversationId: req.ConversationId}
		found, err := invoke.Call[*pb.DescribeInvitationResponse](ctx, s.Host, s.Registry, visitor, &pb.DescribeInvitationRequest{Invitation: invitation})
		if err == nil {
			return s.invitePreview(visitor, req, found), nil
		}
		if code := entity.Public(err).Code; code != entity.NotFound && code != entity.Invalid && code != entity.Expired {
			return nil, err
		}
	}
	return nil, errInviteNotFound
}

// invitePreview omits a photo that cannot be read, for example because it awaits a virus scan.
func (s *Service) invitePreview(visitor entity.Caller, req *pb.GetInvitePreviewRequest, found *pb.DescribeInvitationResponse) *pb.GetInvitePreviewResponse {
	summary := found.Summary
	resp := &pb.GetInvitePreviewResponse{
		Type:   summary.GetType(),
		Name:   summary.GetName(),
		Admits: found.Admits,
		Admin:  slices.Contains(found.Roles, pb.StaffMember_ADMIN),
	}
	if !conversation.IsFile(summary.GetPhoto()) {
		return resp
	}
	f, err := s.Files.Find(visitor, &pb.FilePlace{Ref: summary.Photo, ConversationId: req.ConversationId, Link: req.Link}, files.Small)
	if err != nil || f.Kind != pb.FileMetadata_IMAGE || f.Bytes > maxInvitePhotoBytes {
		return resp
	}
	body, err := f.Open(0, f.Bytes, func() error { return nil })
	if err != nil {
		return resp
	}
	photo, err := io.ReadAll(body)
	if errors.Join(err, body.Close()) == nil {
		resp.Photo = photo
		resp.PhotoMime = f.Mime
	}
	return resp
}
