package console

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// A search also matches inside words, which the name index cannot, so it scans the users, one page at a time. It ignores
// the member directory and privacy settings. The audit log never gets the query, because its entries outlive an erased user.

// A UsersRequest is the body of POST /admin/users. The response is a Page of Users.
type UsersRequest struct {
	Tenant string `json:"tenant"` // optional if there is only one configured tenant
	After  uint64 `json:"after"`  // the previous page's Next
	// Query is a user ID, an @username, an email address, a phone number, or the beginnings of words in a name or username.
	Query     string `json:"query"`
	InvitedBy string `json:"invited_by"` // a user ID; cannot be combined with Query
}

func (c *Console) users(operator string, req UsersRequest) (Page[*User], error) {
	t, err := c.tenant(operator, tenantRequest{req.Tenant})
	query := strings.TrimSpace(req.Query)
	switch {
	case err != nil:
		return Page[*User]{}, err
	case query != "" && req.InvitedBy != "":
		return Page[*User]{}, entity.ErrFieldInvalid.With("invited_by", "cannot be combined with query")
	case query != "":
		return t.search(query, req.After)
	case req.InvitedBy != "":
		return t.invitees(req.InvitedBy, req.After)
	}
	return list(c, operator, listRequest{tenantRequest{req.Tenant}, req.After}, pb.Kind_USER, "user.list", c.summary)
}

// search puts exact matches first, so that they need no paging on a large server.
func (t tenant) search(query string, after uint64) (p Page[*User], err error) {
	words, err := text.ParseQuery(query, text.MatchOptions{Prefix: true})
	if err != nil {
		return p, err
	}
	if err := t.auditView("user.list", "", "search"); err != nil {
		return p, err
	}
	exact, err := t.exactMatches(query)
	if err != nil || isExactQuery(query) {
		return Page[*User]{Items: exact}, err
	}
	p, err = scan(t, pb.Kind_USER, after, func(v *entity.View) *User {
		profile, _ := user.Profiles.Get(v)
		name := profile.GetFirstName() + " " + profile.GetLastName() + " " + profile.GetUsername()
		if found, all := words.Match(name); (!all || len(found) == 0) && !strings.Contains(name, query) { // An emoji is not a word.
			return nil
		}
		return t.summary(v)
	})
	p.Items = slices.DeleteFunc(p.Items, func(u *User) bool { return hasUser(exact, u.ID) })
	if after == 0 {
		p.Items = append(exact, p.Items...)
	}
	return p, err
}

// isExactQuery reports whether query is an @username, an address or a user number, which no name has to be compared with.
func isExactQuery(query string) bool {
	return strings.Contains(query, "@") || IsAddress(query) || strings.HasPrefix(query, "u:")
}

// IsAddress reports whether text is meant as an email address or a phone number.
func IsAddress(text string) bool {
	return strings.Index(text, "@") > 0 || strings.HasPrefix(text, "+")
}

// exactMatches returns the users whose ID, number, username or address is query.
func (t tenant) exactMatches(query string) ([]*User, error) {
	ownerOf := t.ownerOfUsername
	if IsAddress(query) {
		ownerOf = t.ownerOfAddress
	}
	owner, err := ownerOf(query)
	if err != nil {
		return nil, err
	}
	found := []*User{}
	for _, id := range []string{query, owner} {
		u, err := t.lookUp(t.userRef(id))
		if err != nil {
			return nil, err
		}
		if u != nil && !hasUser(found, u.ID) {
			found = append(found, u)
		}
	}
	return found, nil
}

func hasUser(all []*User, id string) bool {
	return slices.ContainsFunc(all, func(u *User) bool { return u.ID == id })
}

// ownerOfUsername returns a user ID, or "" if no user has the username. A leading @ is optional.
func (t tenant) ownerOfUsername(username string) (string, error) {
	found, err := t.call("", &pb.FindNameRequest{Username: strings.TrimPrefix(username, "@")})
	if err == nil {
		return found.(*pb.FindNameResponse).UserId, nil
	}
	if code := entity.Public(err).Code; code == entity.NotFound || code == entity.Invalid {
		return "", nil
	}
	return "", err
}

// ownerOfAddress returns the ID of the user who signs in with an address, or "". An app's backend may also use addresses as IDs.
func (t tenant) ownerOfAddress(address string) (string, error) {
	if u, err := t.lookUp(entity.User(t.number, address)); err != nil || u != nil {
		return address, err
	}
	id, err := t.SignIn.FindUser(t.number, address)
	if err != nil {
		return "", err
	}
	return id, t.auditView("user.find", id, "")
}

var invitationTies = entity.TableBy[pb.InvitationTieKey]()

func (t tenant) invitees(id string, after uint64) (p Page[*User], err error) {
	if err := t.requireUser(id); err != nil {
		return p, err
	}
	if err := t.auditView("user.view", id, ""); err != nil {
		return p, err
	}
	var numbers []uint64
	err = t.browse(entity.User(t.number, id), func(v *entity.View) {
		last := pb.InvitationTieKey{Entity: pb.Entity{Tenant: uint32(t.number), Kind: pb.Kind_USER, Number: after}}
		for key, tie := range invitationTies.ScanAfter(v, nil, last) {
			if tie.InvitedMe {
				continue
			}
			if len(numbers) == pageSize {
				p.Next = numbers[pageSize-1]
				break
			}
			numbers = append(numbers, key.Entity.Number)
		}
	})
	p.Items = []*User{}
	for _, number := range numbers {
		u, err := t.lookUp(entity.Ref{Tenant: t.number, Kind: pb.Kind_USER, ID: number})
		if err != nil {
			return p, err
		}
		if u != nil {
			p.Items = append(p.Items, u)
		}
	}
	return p, err
}
