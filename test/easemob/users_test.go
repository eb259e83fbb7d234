package easemob_test

import (
	"strings"
	"testing"
)

func TestUsers_Lifecycle(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.tenant_users=2")
	a.run("account_system", []step{
		{call: "GET users", want: `{"entities":[],"count":0,"cursor":null}`},
		{call: "POST users", body: `{"username":"Ann","password":"123","nickname":"安"}`,
			want: `{"action":"post","path":"/users","organization":"acme","applicationName":"chat","entities":[{"type":"user","username":"ann","activated":true,"nickname":"安"}]}`},
		{call: "Users.Get", body: `{"user_id":"ann"}`, want: `{"first_name":"安"}`},
		{call: "POST users", body: `{"username":"ANN","password":"other"}`, status: 400, want: wantDuplicate},
		{call: "POST token", body: passwordGrant("ann", "123")},
		{call: "POST users", body: `{"username":"a b","password":"1"}`, status: 400, want: wantIllegal},
		{call: "POST users", body: `[{"username":"cat","password":"1"},{"username":"dan"}]`, status: 400, want: wantIllegal},
		{
			call:   "POST users",
			body:   `[` + strings.Repeat(`{"username":"cat","password":"1"},`, 60) + `{"username":"cat","password":"1"}]`,
			status: 400,
			want:   wantIllegal,
		},
		{call: "POST users", body: `[{"username":"ann","password":"1"},{"username":42,"password":1}]`,
			want: `{"entities":[{"username":"42"}],"data":[{"username":"ann","registerUserFailReason":"the ann already exists"}]}`},
		{call: "POST users", body: `{"username":"cat","password":"1"}`, status: 429, want: `{"error":"resource_limited"}`},
		{call: "GET users/cat", status: 404, want: wantNoResource},
	})
	cursor := a.rest("GET users?limit=1", "").want(200, `{"entities":[{"username":"ann"}],"params":{"limit":["1"]}}`).get("cursor")
	a.run("account_system", []step{
		{call: "GET users?limit=100&cursor=" + cursor, want: `{"entities":[{"username":"42"}],"cursor":null}`},
		{call: "PUT users/ann", body: `{"nickname":"Annie"}`, want: `{"entities":[{"nickname":"Annie"}]}`},
		{call: "GET users/ann/status", want: `{"data":{"ann":"offline"}}`},
		{call: "POST users/batch/status", body: `{"usernames":[42,"nobody"]}`, want: `{"data":[{"42":"offline"},{"nobody":"offline"}]}`},
		{call: "POST users/ann/deactivate", want: `{"entities":[{"activated":false}]}`},
		{call: "Users.Get", body: `{"user_id":"ann"}`, want: `{"first_name":"Annie","suspended_for":"Deactivated by the app"}`},
		{call: "POST token", body: passwordGrant("ann", "123"), status: 400, want: wantInvalidGrant},
		{call: "POST users/ann/activate", want: `{"action":"activate user"}`},
		{call: "GET users/ANN/", want: `{"entities":[{"activated":true}],"count":1}`},
		{call: "DELETE users/ann", want: `{"entities":[{"username":"ann"}]}`},
		{call: "DELETE users/ann", status: 404, want: wantNoResource},
		{call: "DELETE metadata/user/ann", want: `{"data":true}`},
		{call: "GET metadata/user/ann", want: `{"data":{}}`},
		{call: "Users.Get", body: `{"user_id":"ann"}`, status: 404},
		{call: "POST token", body: passwordGrant("ann", "123"), status: 400, want: wantInvalidGrant},
		{call: "POST users", body: `{"username":"ann","password":"1"}`, status: 400, want: wantDuplicate},
		{call: "POST users", body: `{"username":"cat","password":"1"}`},
	})
}

func TestUsers_Contacts(t *testing.T) {
	t.Parallel()
	a := newApp(t, "policy.max_friends=2", "policy.max_friend_requests=1")
	a.users("ann", "bob", "cat", "dan")
	a.run("user_relationship", []step{
		{call: "POST users/ann/contacts/users/Bob", body: `[]`, want: `{"entities":[{"username":"bob"}]}`},
		{call: "GET users/bob/contacts/users", want: `{"data":["ann"],"count":1}`},
		{call: "Friends.List", as: "ann", want: `{"friends":[{"user_id":"bob"}]}`},
		{call: "POST users/ann/contacts/users/cat"},
		{call: "POST users/dan/contacts/users/ann", status: 403, want: `{"error":"exceed_limit"}`},
		{call: "POST users/ann/contacts/users/ann", status: 400, want: wantIllegal},
		{call: "POST users/ann/contacts/users/nobody", status: 404, want: wantNoResource},
		{call: "DELETE users/ann/contacts/users/bob", want: `{"entities":[{"username":"bob"}]}`},
		{call: "GET users/bob/contacts/users", want: `{"data":[],"count":0}`},
		{call: "Friends.List", as: "ann", want: `{"friends":[{"user_id":"cat"}]}`},

		{call: "POST users/ann/blocks/users", body: `{"usernames":["cat","nobody"]}`, status: 404, want: wantNoResource},
		{call: "POST users/ann/blocks/users", body: `{"usernames":["bob","dan"]}`, want: `{"data":["bob","dan"]}`},
		{call: "GET users/ann/blocks/users", want: `{"count":2,"cursor":null}`},
		{call: "GET users/ann/blocks/users?pageSize=1", want: `{"count":1}`},
		{call: "POST users/bob/contacts/users/ann", status: 403},
		{call: "DELETE users/ann/blocks/users/bob", want: `{"entities":[{"username":"bob"}]}`},
		{call: "Privacy.Blocked", as: "ann", want: `{"people":[{"user_id":"dan"}]}`},
	})
}

func TestUsers_Attributes(t *testing.T) {
	t.Parallel()
	a := newApp(t)
	a.users("ann")
	a.run("userprofile", []step{
		{call: "PUT metadata/user/ann", body: `sign=a+b%26c&gender=1`, want: `{"data":{"sign":"a b&c","gender":"1"}}`},
		{call: "PUT metadata/user/ann", body: `{"gender":2}`},
		{call: "PUT metadata/user/ann", body: `ext=` + strings.Repeat("x", 2048), status: 403, want: `{"error":"FORBIDDEN"}`},
		{call: "Users.Get", body: `{"user_id":"ann"}`, want: `{"metadata":[{"key":"gender","value":"2"},{"key":"sign"}]}`},
		{call: "GET metadata/user/ann", want: `{"data":{"sign":"a b&c","gender":"2"}}`},
		{call: "GET metadata/user/nobody", want: `{"data":{}}`},
		{
			call: "POST metadata/user/get",
			body: `{"targets":["ann","nobody"],"properties":["gender"]}`,
			want: `{"data":{"ann":{"gender":"2","sign":null},"nobody":{}}}`,
		},
		{call: "DELETE metadata/user/ann", want: `{"data":true}`},
		{call: "DELETE metadata/user/nobody", want: `{"data":true}`},
		{call: "Users.Get", body: `{"user_id":"ann"}`, want: `{"metadata":null}`},
	})
}
