package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

class WorkflowTest {
    private final DataSource dataSource = Databases.of(Databases.newUrl());

    @Test
    void flowableCompletesProcess() {
        var engine = org.flowable.engine.ProcessEngineConfiguration.createStandaloneProcessEngineConfiguration()
                .setDataSource(dataSource).setDatabaseSchemaUpdate("true").buildProcessEngine();
        engine.getRepositoryService().createDeployment().addClasspathResource("voyage.bpmn").deploy();
        engine.getRuntimeService().startProcessInstanceByKey("voyage");
        engine.getTaskService().complete(engine.getTaskService().createTaskQuery().singleResult().getId());
        assertEquals(1, engine.getHistoryService().createHistoricProcessInstanceQuery().finished().count());
        engine.close();
    }

    @Test
    void camundaCompletesProcess() {
        var engine = org.camunda.bpm.engine.ProcessEngineConfiguration.createStandaloneProcessEngineConfiguration()
                .setDataSource(dataSource).setDatabaseSchemaUpdate("true").buildProcessEngine();
        engine.getRepositoryService().createDeployment().addClasspathResource("voyage.bpmn").deploy();
        engine.getRuntimeService().startProcessInstanceByKey("voyage");
        engine.getTaskService().complete(engine.getTaskService().createTaskQuery().singleResult().getId());
        assertEquals(1, engine.getHistoryService().createHistoricProcessInstanceQuery().finished().count());
        engine.close();
    }
}
