package io.kvorum.suite.kubernetes;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/// Marks a test class that works on any Kubernetes. `./kvorum test --kubernetes` runs these.
@Target(ElementType.TYPE)
@interface AnyKubernetes {}
