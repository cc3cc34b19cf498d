package org.flotilladb.server.cli;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import ch.qos.logback.core.joran.spi.JoranException;

/**
 * Configures the log of a program on the class path of {@link ClasspathCommand}, unless it has a
 * configuration of its own. Logback would print all debug messages to standard output.
 */
public final class DefaultLogConfigurator extends DefaultJoranConfigurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (super.configure(context) != ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY) {
            try {
                configureByResource(DefaultLogConfigurator.class.getResource("logback-cli.xml"));
            } catch (JoranException e) {
                throw new IllegalStateException(e);
            }
        }
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
