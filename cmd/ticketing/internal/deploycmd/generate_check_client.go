package deploycmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/rollout"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
)

// clientTokens are the client tokens of a revision, by name.
type clientTokens map[string]string

func tokensOf(c *deploy.Contents) clientTokens {
	tokens := clientTokens{}
	for line := range strings.Lines(string(c.Files[c.Members[0].ID]["tokens"])) {
		fields := strings.Fields(line)
		if len(fields) > 0 && !strings.HasPrefix(fields[0], "#") {
			tokens[fields[0]] = fields[len(fields)-1]
		}
	}
	return tokens
}

func (t clientTokens) has(token string) bool {
	for _, own := range t {
		if own == token {
			return true
		}
	}
	return false
}

// checkClient is the check for a client's installer. Unless the bundle must be current, an outdated one is refused only
// if the client's token was revoked. It returns the new token if the client has an unfinished rotation.
func (s *bundleSurvey) checkClient(
	ctx context.Context, client string, mustBeCurrent bool,
) (deploy.NewToken, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	own := tokensOf(s.cluster.bundle)
	known := map[string]clientTokens{s.own.ID: own} // by the ID of their revision
	newest := own

	outdated, _ := s.outdated()
	if outdated == "" || mustBeCurrent {
		if err := s.checkRevision(); err != nil {
			return deploy.NewToken{}, err
		}
	} else if own[client] != "" { // the installer reports an unknown client
		warnOutdated(s.p, s.dir)
		id, tokens, err := s.fetchTokens(ctx, s.answering())
		if err != nil {
			reason := cli.Indented(cli.Printable(err.Error()))
			fmt.Fprintf(s.p.Stderr, "warning: cannot check whether the client's token was revoked: %s\n", reason)
			return deploy.NewToken{}, nil
		}
		if !tokens.has(own[client]) {
			return deploy.NewToken{}, outdatedFault(s.dir, outdated, "The cluster doesn't accept this client's token.")
		}
		known[id], newest = tokens, tokens
	}

	token := newest[client+config.NextTokenSuffix]
	if token == "" {
		return deploy.NewToken{}, nil
	}
	return deploy.NewToken{Token: token, IsAccepted: s.allAccept(ctx, token, known)}, nil
}

// allAccept reports whether a node has answered, and all that have are known to accept a token. It adds to known.
func (s *bundleSurvey) allAccept(ctx context.Context, token string, known map[string]clientTokens) bool {
	nodes := s.answering()
	for _, n := range nodes {
		wanted := n.CredentialRevision()
		if wanted.Cluster != s.own.Cluster || slices.Contains(n.State.UnusedFiles, "tokens") {
			return false
		}
		if known[wanted.ID] == nil {
			hasOther := func(other rollout.Node) bool { return other.CredentialRevision().ID != wanted.ID }
			id, tokens, err := s.fetchTokens(ctx, slices.DeleteFunc(slices.Clone(nodes), hasOther))
			if err != nil {
				return false
			}
			known[id] = tokens
		}
		if !known[wanted.ID].has(token) {
			return false
		}
	}
	return len(nodes) > 0
}

// answering returns the nodes that have answered the survey.
func (s *bundleSurvey) answering() []rollout.Node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n rollout.Node) bool { return n.Err != nil })
}

// fetchTokens reads the newest description of some nodes into memory, and returns its revision's ID and its tokens.
func (s *bundleSurvey) fetchTokens(ctx context.Context, nodes []rollout.Node) (id string, _ clientTokens, _ error) {
	fmt.Fprint(s.p.Stderr, s.operatorNote.String())
	s.operatorNote.Reset()

	fetch := rollout.Fetch{Source: s.cluster}
	for _, n := range nodes {
		fetch.Members = append(fetch.Members, n.Member)
	}
	newest, err := fetch.Run(ctx)
	if err != nil {
		return "", nil, err
	}
	described, err := describedContents(newest.Data)
	if err != nil {
		return "", nil, err
	}
	return newest.Revision.ID, tokensOf(described), nil
}
