package rollout

import (
	"slices"

	"github.com/ticketing-io/ticketing/core/config"
)

// The kinds of a Use.
const (
	Holder = "holder"
	Waiter = "waiter"
	Job    = "job" // whether or not it runs now
)

// Use is a holder, a waiter or a job.
type Use struct {
	Kind    string   `json:"kind"`
	Key     string   `json:"key"`
	Client  string   `json:"client,omitempty"` // for a job, that of its last run
	Address string   `json:"address,omitempty"`
	Hosts   []string `json:"hosts,omitempty"` // the machines of a job

	// Token is the name of its client token. Locks and jobs don't record that, so only an open connection tells.
	Token string `json:"client_token,omitempty"`
	// IfToken is set instead if it depends on the token whether the change shuts it out. These are the tokens for which it does.
	IfToken []string `json:"if_client_token,omitempty"`
	// LastToken is the token of the last connection of Client, if Token is unknown.
	LastToken string `json:"last_client_token,omitempty"`
}

// Clients is what the leader knows about its clients.
type Clients struct {
	Open, Closed []Connection
	Uses         []Use              // without their tokens
	Namespaces   []config.Namespace // in force
	Incomplete   bool
}

// identified returns the Uses with what the connections tell about their tokens.
func (c *Clients) identified() []Use {
	byAddress := map[string]Connection{}
	for _, o := range c.Open {
		byAddress[o.Address] = o
	}
	open, closed := tokensByClient(c.Open), tokensByClient(c.Closed)

	uses := slices.Clone(c.Uses)
	for i := range uses {
		u := &uses[i]
		token := open[u.Client] // after a reconnection, a lock still has the old address
		if o, found := byAddress[u.Address]; found && o.Client == u.Client {
			token = o.Token
		}
		switch {
		case token == "":
			u.LastToken = closed[u.Client]
		case u.Kind == Job: // its other machines can have another one
			u.LastToken = token
		default:
			u.Token = token
		}
	}
	return uses
}

// tokensByClient returns the token of each client's name. It is empty if connections with that name have different ones.
func tokensByClient(connections []Connection) map[string]string {
	tokens := map[string]string{}
	for _, c := range connections {
		if other, seen := tokens[c.Client]; seen && other != c.Token {
			c.Token = ""
		}
		tokens[c.Client] = c.Token
	}
	return tokens
}
