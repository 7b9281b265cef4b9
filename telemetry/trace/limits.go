package trace

import (
	"slices"

	"go.opentelemetry.io/otel/attribute"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
)

// applyLimits enforces the OTEL_*_LIMIT variables, which the SDK applies only to spans that it has started itself.
// A negative limit means none.
func applyLimits(s *tracetest.SpanStub, limits *sdk.SpanLimits) {
	s.Attributes, s.DroppedAttributes = keepFirst(s.Attributes, limits.AttributeCountLimit)
	s.Attributes = shortenValues(s.Attributes, limits.AttributeValueLengthLimit)
	s.Links, s.DroppedLinks = keepFirst(s.Links, limits.LinkCountLimit)
	for i := range s.Links {
		link := &s.Links[i]
		link.Attributes, link.DroppedAttributeCount = keepFirst(link.Attributes, limits.AttributePerLinkCountLimit)
		link.Attributes = shortenValues(link.Attributes, limits.AttributeValueLengthLimit)
	}
}

func keepFirst[T any](list []T, limit int) (kept []T, dropped int) {
	if limit < 0 || len(list) <= limit {
		return list, 0
	}
	return list[:limit], len(list) - limit
}

// shortenValues returns attributes whose texts have at most limit characters.
func shortenValues(list []attribute.KeyValue, limit int) []attribute.KeyValue {
	if limit < 0 {
		return list
	}
	list = slices.Clone(list)
	for i, a := range list {
		if a.Value.Type() == attribute.STRING {
			characters, _ := keepFirst([]rune(a.Value.AsString()), limit)
			list[i] = a.Key.String(string(characters))
		}
	}
	return list
}
