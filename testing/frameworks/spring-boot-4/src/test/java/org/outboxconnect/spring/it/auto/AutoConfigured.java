package org.outboxconnect.spring.it.auto;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Turns auto-configuration on. It has its own package because Spring scans that for entities. */
@EnableAutoConfiguration
public class AutoConfigured {}
