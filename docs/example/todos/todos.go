// Package todos gives each conversation a to-do list for its members. It is an example of a
// feature that is not part of Kith.
package todos

import (
	"strconv"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/policy"
	"kith/docs/example/todos/todospb"
)

// Feature is the to-do list.
var Feature = entity.Feature{Name: "todos", Parts: []entity.Part{
	entity.Command(add),
	entity.Command(finish),
	entity.Query(list),
	conversation.Content("todo", conversation.ContentRules{Custom: validateLink}),
}}

// maxTextBytes is about one line on a screen.
const maxTextBytes = 200

var maxTodos = policy.NewInt("max_todos", 50, policy.Setting[int]{Unit: "todos", Min: 1, Max: 100,
	About: "limits the open todos of a conversation. 50: the whole list fits into one response."})

var todos = entity.TableBy[todospb.TodoKey]()

func add(tx *entity.Tx, req *todospb.AddRequest) (*todospb.AddResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	if len(req.Text) == 0 || len(req.Text) > maxTextBytes {
		return nil, entity.Errorf(entity.Invalid, "the text must have between 1 and %d bytes", maxTextBytes)
	}
	open := 0
	for range todos.Scan(tx, nil) {
		open++
	}
	if most := maxTodos.Of(tx); open >= most {
		return nil, entity.Errorf(entity.TooLarge, "a conversation can have at most %d open todos; finish one first", most)
	}
	seq := tx.Emit(&todospb.TodoAdded{})
	todos.Put(tx, todospb.TodoKey{Seq: seq}, &todospb.Todo{Text: req.Text, Member: me.Number})
	return &todospb.AddResponse{Seq: seq}, nil
}

// finish can be called by any member. If two members finish the same todo, the second call
// changes nothing.
func finish(tx *entity.Tx, req *todospb.FinishRequest) (*todospb.FinishResponse, error) {
	if _, err := conversation.RequireMember(tx); err != nil {
		return nil, err
	}
	key := todospb.TodoKey{Seq: req.Seq}
	if todos.Has(tx, key) {
		todos.Delete(tx, key)
		tx.Emit(&todospb.TodoFinished{Seq: req.Seq})
	}
	return &todospb.FinishResponse{}, nil
}

// validateLink checks a Custom message of type "todo", with which people show each other a todo:
// its data is the seq of the todo.
func validateLink(_ *policy.Policy, data string) error {
	if _, err := strconv.ParseUint(data, 10, 64); err != nil {
		return entity.Errorf(entity.Invalid, "the data of a todo must be its seq")
	}
	return nil
}

func list(v *entity.View, _ *todospb.ListRequest) (*todospb.ListResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	resp := &todospb.ListResponse{}
	for key, row := range todos.Scan(v, nil) {
		resp.Items = append(resp.Items, &todospb.Item{Seq: key.Seq, Text: row.Text})
	}
	return resp, nil
}
