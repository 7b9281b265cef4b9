package outbound

import "testing"

func TestAContextCarriesTheNetwork(t *testing.T) {
	current := new(Current)
	if FromContext(NewContext(t.Context(), current)) != current {
		t.Error("the context lost its network")
	}
	if FromContext(t.Context()).Roots() != nil {
		t.Error("a context without a network has its own CAs")
	}
}
