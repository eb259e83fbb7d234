package easemob

import (
	"slices"

	"kith.example/actors/pb"
)

func attributeRoutes() []route {
	return []route{
		{pattern: "GET metadata/user/{user}", serve: getAttributes},
		{pattern: "PUT metadata/user/{user}", serve: withUser(setAttributes)},
		{pattern: "DELETE metadata/user/{user}", serve: deleteAttributes},
		{pattern: "POST metadata/user/get", serve: getAttributesOfUsers},
	}
}

func getAttributes(r *request) (any, error) {
	if r.path("user") == "capacity" { // This is another endpoint, not a user.
		return nil, errNotImplemented
	}
	attributes, err := r.loadAttributes(userID(r.path("user")), nil)
	return &response{Data: attributes}, err
}

func getAttributesOfUsers(r *request) (any, error) {
	var p struct {
		Targets    list[text] `json:"targets"`
		Properties list[text] `json:"properties"`
	}
	err := r.decode(&p)
	if err != nil {
		return nil, err
	}
	if len(p.Targets) > maxUserBatch {
		return nil, newError(400, "BAD_REQUEST", "exceed allowed batch size %d", maxUserBatch)
	}
	data := object{}
	for _, name := range p.Targets {
		if data[string(name)], err = r.loadAttributes(userID(name), p.Properties); err != nil {
			return nil, err
		}
	}
	return &response{Data: data}, nil
}

// loadAttributes returns the attributes in keys, or all if keys is empty. An unknown user has none.
func (r *request) loadAttributes(id string, keys []text) (object, error) {
	account, err := r.findAccount(id)
	attributes := object{}
	for _, a := range account.GetMetadata() {
		if len(keys) == 0 || slices.Contains(keys, text(a.Key)) {
			attributes[a.Key] = a.Value
		}
	}
	return attributes, err
}

func setAttributes(r *request, u *userEntity) (any, error) {
	values := map[string]text{}
	if err := r.decode(&values); err != nil {
		return nil, err
	}
	req := &pb.SetUserMetadataRequest{UserId: u.Username}
	for key, value := range values {
		req.Attributes = append(req.Attributes, &pb.UserAttribute{Key: key, Value: string(value)})
	}
	_, err := asTenant[*pb.SetUserMetadataResponse](r, req)
	if reasonOf(err) == "user_metadata_too_large" {
		return nil, newError(403, "FORBIDDEN", "size of metadata for this single user exceeds the user defined limit")
	}
	return &response{Data: values}, err
}

func deleteAttributes(r *request) (any, error) {
	_, err := asTenant[*pb.SetUserMetadataResponse](r, &pb.SetUserMetadataRequest{UserId: userID(r.path("user")), Replace: true})
	if reason := reasonOf(err); reason == "user_not_found" || reason == "user_recently_deleted" {
		err = nil
	}
	return &response{Data: true}, err
}
