package lend

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Typed returns the model as a ScheduledMachine. If a value has the wrong type, the error names its
// field and the expected type.
func (m Model) Typed() (*v1beta1.ScheduledMachine, error) {
	sm := &v1beta1.ScheduledMachine{}
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(m.Object, sm)
	if err == nil {
		return sm, nil
	}
	// Only the JSON decoder reports the field. It also rejects more values, so it does not decide.
	data, _ := json.Marshal(m.Object) // all of it was JSON
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](utiljson.Unmarshal(data, sm)); ok {
		return nil, wrongType(wrong)
	}
	return nil, err
}

func wrongType(err *json.UnmarshalTypeError) error {
	value, _, _ := strings.Cut(err.Value, " ") // for example "number 1.5"
	found := map[string]string{"string": "a string", "number": "a number", "bool": "a boolean", "array": "a list", "object": "an object"}[value]
	expected := "an object"
	switch err.Type.Kind() {
	case reflect.String:
		expected = "a string"
	case reflect.Bool:
		expected = "true or false"
	case reflect.Int32, reflect.Int64:
		expected = "an integer"
	case reflect.Slice:
		expected = "a list"
	}
	advice := "correct the value"
	if scalar := value == "number" || value == "bool"; scalar && err.Type.Kind() == reflect.String {
		advice = "put the value in quotes"
	}
	return fmt.Errorf("%s contains %s where %s is expected; %s", err.Field, found, expected, advice)
}

// notAnObject returns the error for a path below spec that cannot be set.
func (m Model) notAnObject(path string) error {
	fields := inSpec(path)
	last := len(fields) - 1
	for ; last > 1; last-- {
		if _, found, _ := unstructured.NestedFieldNoCopy(m.Object, fields[:last]...); found {
			break
		}
	}
	return fmt.Errorf("%s of the template must be an object, so that its field %s can be set", strings.Join(fields[:last], "."), fields[last])
}
