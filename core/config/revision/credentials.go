package revision

import "fmt"

// Credentials are the part of a revision that decides who has access, as the bundle delivered it. They are the same for
// all nodes, so a node that is behind can take them from another. Client tokens are their only secrets.
type Credentials struct {
	// Revision has the withdrawn operators.
	Revision Revision `json:"revision"`
	Tokens   []byte   `json:"tokens"` // the file tokens
	Users    []byte   `json:"users"`  // the file admin-credentials, which has only hashes
	// Rules is TOML with the namespaces, the grants for sign-in, and the issuer for which these were written.
	Rules []byte `json:"rules"`
}

// Format keeps the tokens out of any print.
func (c Credentials) Format(w fmt.State, _ rune) {
	fmt.Fprint(w, "credentials of revision ", c.Revision)
}
