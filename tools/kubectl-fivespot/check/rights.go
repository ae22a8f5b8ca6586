package check

import (
	"cmp"
	"context"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func (c *Checker) rightsToInstall(ctx context.Context) []Finding {
	return c.mayCreate(ctx, "install 5-Spot", "", "namespaces", "resourcequotas", "deployments.apps", "customresourcedefinitions.apiextensions.k8s.io",
		"clusterroles.rbac.authorization.k8s.io", "clusterrolebindings.rbac.authorization.k8s.io",
		"validatingadmissionpolicies.admissionregistration.k8s.io")
}

func (c *Checker) rightsToLend(ctx context.Context) []Finding {
	return c.mayCreate(ctx, "lend machines", c.Namespace, "scheduledmachines.5spot.finos.org", "secrets",
		"k0sworkerconfigs.bootstrap.cluster.x-k8s.io", "remotemachines.infrastructure.cluster.x-k8s.io")
}

func (c *Checker) mayCreate(ctx context.Context, task, namespace string, resources ...string) []Finding {
	return each(resources, func(qualified *string) []Finding {
		resource, group, _ := strings.Cut(*qualified, ".")
		review := &authorizationv1.SelfSubjectAccessReview{}
		review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "create", Group: group, Resource: resource}
		review, err := c.API.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		switch {
		case err != nil:
			return unreadable("your permissions", err)
		case !review.Status.Allowed:
			return about(warning("you may not "+task, "ask an administrator for permission to create these resources"), resource)
		}
		return ok("you may " + task)
	})
}

// rightsOfControllers compares the permissions of each controller with the role of this version.
func (c *Checker) rightsOfControllers(ctx context.Context) []Finding {
	roles, err := manifests[rbacv1.ClusterRole]("controller/rbac/role.yaml")
	if err != nil {
		return unreadable("the plugin's manifests", err)
	}
	var needed []authorizationv1.ResourceAttributes
	for _, role := range roles {
		for _, rule := range role.Rules {
			needed = append(needed, requestsOf(rule)...)
		}
	}
	return each(c.controllers, func(d *appsv1.Deployment) []Finding {
		return each(needed, func(request *authorizationv1.ResourceAttributes) []Finding { return c.controllerMay(ctx, d, *request) })
	})
}

func requestsOf(rule rbacv1.PolicyRule) (requests []authorizationv1.ResourceAttributes) {
	for _, group := range rule.APIGroups {
		for _, path := range rule.Resources {
			resource, subresource, _ := strings.Cut(path, "/")
			for _, verb := range rule.Verbs {
				requests = append(requests, authorizationv1.ResourceAttributes{
					Verb: verb, Group: group, Resource: resource, Subresource: subresource, Name: cmp.Or(rule.ResourceNames...),
				})
			}
		}
	}
	return requests
}

func (c *Checker) controllerMay(ctx context.Context, d *appsv1.Deployment, request authorizationv1.ResourceAttributes) []Finding {
	if request.Namespace = setting(d, "namespace"); request.Resource == "namespaces" {
		request.Namespace = request.Name
	}
	review, err := c.API.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User:               "system:serviceaccount:" + d.Namespace + ":" + d.Spec.Template.Spec.ServiceAccountName,
			Groups:             []string{"system:authenticated", "system:serviceaccounts", "system:serviceaccounts:" + d.Namespace},
			ResourceAttributes: &request,
		},
	}, metav1.CreateOptions{})
	switch {
	case err != nil:
		return unreadable("the controller's permissions", err)
	case !review.Status.Allowed:
		return about(failure("the controller lacks permissions", installManagement),
			strings.TrimRight(request.Verb+" "+request.Resource+"."+request.Group+"/"+request.Subresource, "./"))
	}
	return ok("the controller has its permissions")
}
