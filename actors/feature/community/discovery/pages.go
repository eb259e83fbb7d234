package discovery

import (
	"cmp"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// listedPage is the consent that a user must give before their name is added to the directory.
var listedPage = policy.NewPurpose("listed_page", 1,
	"to let adults you don’t know find your page by your name and the details you share about yourself", enabled)

// pageDetails stores a page's own tags and district. The user's interests and nearby area cannot be
// reused, because they were collected for other purposes.
var pageDetails = entity.OneRow[pb.ListedPage]()

// setPage emits no event and uses no request ID, because either would leave a trace after the user
// withdraws consent.
func setPage(tx *entity.Tx, req *pb.SetListedPageRequest) (*pb.SetListedPageResponse, error) {
	if err := requireOffered(tx); err != nil {
		return nil, err
	}
	if !user.Consented(tx, listedPage) || user.IsMinor(tx) {
		return nil, errPageNotListed
	}
	district, err := parseDistrict(req.District)
	row := &pb.ListedPage{Tags: conversation.NormalizeTags(req.Tags)}
	if len(row.Tags) > conversation.MaxTags {
		return nil, errTooManyPageTags.With(conversation.MaxTags)
	}
	if err := cmp.Or(err, conversation.ValidateTags(row.Tags)); err != nil {
		return nil, err
	}
	if district != 0 {
		row.District = district.String()
	}
	if proto.Size(row) > 0 {
		pageDetails.Put(tx, row)
	} else if pageDetails.Has(tx) {
		pageDetails.Delete(tx)
	}
	return &pb.SetListedPageResponse{}, pageChanged(tx, req)
}

func getPage(v *entity.View, _ *pb.GetListedPageRequest) (*pb.GetListedPageResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	row, _ := pageDetails.Get(v)
	return &pb.GetListedPageResponse{Tags: row.GetTags(), District: row.GetDistrict()}, nil
}

// pageListing returns the listing of the user's page, or nil. It includes only fields that are visible to
// everyone.
func pageListing(v entity.Viewer) *listing {
	account, _ := user.Accounts.Get(v)
	if account.GetUserId() == "" || !user.Consented(v, listedPage) || user.IsMinor(v) {
		return nil
	}
	profile, _ := user.Profiles.Get(v)
	own, _ := pageDetails.Get(v)
	l := &listing{kind: pb.DiscoveryItem_PAGE, holder: account.UserId, name: nameOf(profile), tags: own.GetTags(), area: own.GetDistrict()}
	if user.MayAudience(v, pb.Audience_EVERYBODY, pb.PrivacyAction_SEE_BIO).Allowed {
		l.text = profile.GetBio()
	}
	if follows, ok := user.FollowCounts.Get(v); ok && user.MayAudience(v, pb.Audience_EVERYBODY, pb.PrivacyAction_SEE_FOLLOWS).Allowed {
		l.members = follows.Followers // Result order and cursors reveal the approximate count.
	}
	return l
}

func nameOf(p interface {
	GetFirstName() string
	GetLastName() string
	GetUsername() string
},
) string {
	return strings.Join([]string{p.GetFirstName(), p.GetLastName(), p.GetUsername()}, " ")
}

func pageKeys(v *entity.View, _ *pb.PageDirectoryKeysRequest) (*pb.DirectoryKeys, error) {
	return pageListing(v).keys(v), nil
}

// showPage matches the filter against the caller's view of the profile, because a privacy exception may
// hide fields from this caller.
func showPage(v *entity.View, req *pb.ShowDiscoveredPageRequest) (*pb.DiscoveryItem, error) {
	l := pageListing(v)
	if l == nil || user.RequireMet(v) != nil || user.HasBlocked(v, v.Caller()) || trust.IsPageDelisted(v) {
		return nil, errListingNotFound
	}
	caller, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: v.Caller().User, Towards: l.holder})
	card := entity.AskOptional[*pb.CardResponse](v, &pb.CardRequest{UserId: l.holder}) // On error, the page is hidden.
	person := card.GetPerson().CloneVT()
	if may := user.May(v, user.Requester{Caller: v.Caller()}, pb.PrivacyAction_SEE_BIO); !may.Allowed && may.Reason == pb.Reason_EXCEPTION {
		// An exception that hides the bio also hides the tags and district.
		l.tags = nil
		l.area = ""
	}
	if profile, _ := user.Profiles.Get(v); person != nil {
		person.Username = profile.GetUsername() // Listing a page makes the username public.
	}
	l.name = nameOf(person)
	l.text = person.GetBio()
	if err != nil || caller.Blocks || person == nil || !l.has(req.Filter) {
		return nil, errListingNotFound
	}
	return &pb.DiscoveryItem{Kind: pb.DiscoveryItem_PAGE, Tags: l.tags, Area: l.area, Person: &pb.PersonItem{
		UserId: person.UserId, FirstName: person.FirstName, LastName: person.LastName, Username: person.Username,
		Avatar: person.Avatar, Bio: person.Bio, Mark: person.Mark, Followers: person.Followers,
	}}, nil
}

func pageChanged[E proto.Message](tx *entity.Tx, _ E) error {
	publishListing(tx, &pb.DirectoryRef{User: tx.Self().ID}, pageListing(tx))
	return nil
}

func onConsentGiven(tx *entity.Tx, given *pb.ConsentGiven) error {
	switch {
	case given.Purpose != listedPage.Name && given.Purpose != recommendPurpose.Name:
		return nil
	case user.IsMinor(tx):
		return errDiscoveryConsentAdultsOnly
	}
	return pageChanged(tx, given)
}

func onConsentWithdrawn(tx *entity.Tx, gone *pb.ConsentWithdrawn) error {
	if gone.Purpose == recommendPurpose.Name {
		deleteAllFeedback(tx)
		if err := user.WithdrawConsent(tx, browsingPurpose); err != nil {
			return err
		}
	}
	if gone.Purpose == listedPage.Name && pageDetails.Has(tx) {
		pageDetails.Delete(tx)
	}
	return pageChanged(tx, gone)
}

func onAgeChanged(tx *entity.Tx, _ *pb.AgeChanged) error {
	if !user.IsMinor(tx) {
		return nil
	}
	if err := user.WithdrawConsent(tx, listedPage); err != nil {
		return err
	}
	return user.WithdrawConsent(tx, recommendPurpose)
}

func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	publishListing(tx, &pb.DirectoryRef{User: tx.Self().ID}, nil)
	return nil
}
